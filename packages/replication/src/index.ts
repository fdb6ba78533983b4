/**
 * The parts that Raft, Paxos and Zab share: the state machine and log interfaces, the outcomes of a
 * proposal, and sessions that make retries safe.
 *
 * @example
 * ```ts
 * import { LocalLog } from "@quorate/replication";
 *
 * let count = 0;
 * const log = new LocalLog({
 *   apply: (entries) => entries.map(() => Buffer.from(String(++count))),
 *   async *snapshot() {
 *     yield Buffer.from(String(count));
 *   },
 *   async restore(chunks) {
 *     const parts: Uint8Array[] = [];
 *     for await (const chunk of chunks) parts.push(chunk);
 *     count = Number(Buffer.concat(parts).toString());
 *   },
 * });
 * const outcome = await log.propose(Buffer.from("increment"));
 * console.log(outcome.kind, count); // committed 1
 * ```
 *
 * @packageDocumentation
 */
export type {
  ForwardOptions,
  OpenSessionOptions,
  ProposeOptions,
  ReadConsistency,
  ReadOptions,
  ReadResult,
  ReplicatedLog,
  ReplicationStatus,
  WaitOptions,
} from "./replicated-log.ts";
export type {
  CommittedOutcome,
  Outcome,
  RejectedOutcome,
  RejectionReason,
  UnknownOutcome,
  UnknownReason,
} from "./outcome.ts";
export type { DurableState } from "./durable-state.ts";
export { LocalLog, type LocalLogDependencies, type LocalLogOptions } from "./local-log.ts";
export { ReplicationError, type ReplicationErrorCode } from "./replication-error.ts";
export type { SessionCommand } from "./session.ts";
export type { SessionOptions } from "./session-options.ts";
export type { Committed, StateMachine } from "./state-machine.ts";
