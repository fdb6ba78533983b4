/**
 * A source and a sink for WebSockets. They need the `ws` package.
 *
 * @packageDocumentation
 */
import { checkPeerVersion } from "@quorate/runtime/peer-version/internal";

export type { BroadcastCounts } from "./connectors/broadcast/broadcaster.ts";
export type {
  BroadcastDependencies,
  BroadcastOptions,
  BroadcastSink,
} from "./connectors/broadcast/broadcast-sink.ts";
export {
  webSocketSink,
  type WebSocketSink,
  type WebSocketSinkOptions,
} from "./connectors/websocket/websocket-sink.ts";
export {
  type WebSocketMessage,
  webSocketSource,
  type WebSocketSourceOptions,
} from "./connectors/websocket/websocket-source.ts";

checkPeerVersion("ws", import.meta.url);
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "./index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
