/** Shared with sibling packages only. Any release can change it. */
export type { Message as ZabMessage } from "./core/message.ts";
export { ZabCore } from "./core/zab-core.ts";
