// All that changes the state. The log has each by this name and with its argument, so neither may change.
export { joinGroup, syncGroup } from "./classic-group.ts";
export { reconcile, removeMembers } from "./consumer-group.ts";
export { advance, bury, commitOffsets, deleteGroup, deleteOffsets, take } from "./positions.ts";
export { append, forgetIdle, newProducer } from "./producers.ts";
export { finishRestore, restoreBatches, restorePosition } from "./restore.ts";
export { advertise, changeTopic, createTopic, deleteTopic, dropBefore } from "./topics.ts";
export {
  addToTransaction,
  commitInTransaction,
  endTransaction,
  expireTransaction,
  holdTransactions,
} from "./transactions.ts";
