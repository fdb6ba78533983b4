/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export type { Message as ZabMessage } from "./core/message.ts";
export { ZabCore } from "./core/zab-core.ts";
