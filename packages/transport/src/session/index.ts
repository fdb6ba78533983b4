/**
 * Building blocks for a custom transport. A `Session` converts messages, requests and streams to and
 * from frames, and a `Link` carries the frames. `SessionTransport` implements all of `Transport` except
 * how peers are reached. The memory, TCP and simulated transports are built from these parts.
 *
 * @example
 * ```ts
 * import { FRAME, type Link } from "@quorate/transport/session";
 *
 * const counted: Record<number, number> = {};
 * const link: Link = {
 *   queuedBytes: 0,
 *   push: (kind) => void (counted[kind] = (counted[kind] ?? 0) + 1),
 * };
 * link.push(FRAME.MESSAGE, 1, 0, new Uint8Array());
 * console.log(counted); // { '2': 1 }
 * ```
 *
 * @packageDocumentation
 */
export { FRAME, type FrameKind, type Link } from "./frame.ts";
export { checkedLimits } from "./limit-options.ts";
export type { Route } from "./route.ts";
export { Session } from "./session.ts";
export type { RemoteLimits, SessionContext, SessionLimits } from "./session-context.ts";
export { SessionTransport } from "./session-transport.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "../index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
