// Every command that changes the state. The log stores a command by its export name and its
// argument, so neither may be renamed.
export { cancelJob } from "./cancellation.ts";
export { joinGroup, syncGroup } from "./classic-group.ts";
export {
  addWorkerGroup,
  joinOrderedWorker,
  joinWorker,
  reconcile,
  removeMembers,
} from "./consumer-group.ts";
export { resolveDeadLetters } from "./dead-letters.ts";
export { buryJob, dispatchJobs } from "./job-leases.ts";
export { advance, bury, commitOffsets, deleteGroup, deleteOffsets, take } from "./positions.ts";
export {
  append,
  appendJobs,
  appendLimitedJobs,
  forgetIdle,
  newProducer,
  replaceJobs,
} from "./producers.ts";
export {
  finishRestore,
  restoreBatches,
  restoreJobIds,
  restorePosition,
  restoreReplaced,
} from "./restore.ts";
export { advertise, changeTopic, createTopic, deleteTopic, dropBefore } from "./topics.ts";
export {
  addToTransaction,
  commitInTransaction,
  endTransaction,
  expireTransaction,
  holdTransactions,
} from "./transactions.ts";
