/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export type { RecoveredLog } from "./core/acceptor.ts";
export { LogCore } from "./core/log-core.ts";
export type { LogRecord } from "./core/log-record.ts";
export type { Message as LogMessage } from "./core/message.ts";
export { type AcceptedSlot, SlotLog } from "./core/slot-log.ts";
