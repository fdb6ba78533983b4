/** Shared with sibling packages only. Any release can change it. */
export type { Message } from "./core/message.ts";
export { type HardState, Write } from "./core/persistence.ts";
export { RaftCore } from "./core/raft-core.ts";
export { RaftLog } from "./core/raft-log.ts";
