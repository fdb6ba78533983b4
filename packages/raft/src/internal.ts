/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export type { Message } from "./core/message.ts";
export { type HardState, Write } from "./core/persistence.ts";
export { RaftCore } from "./core/raft-core.ts";
export { RaftLog } from "./core/raft-log.ts";
