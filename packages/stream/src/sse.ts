/**
 * A source and a sink for server-sent events.
 *
 * @packageDocumentation
 */
export type { BroadcastCounts } from "./connectors/broadcast/broadcaster.ts";
export type {
  BroadcastDependencies,
  BroadcastOptions,
  BroadcastSink,
} from "./connectors/broadcast/broadcast-sink.ts";
export { sseSink, type SseSink, type SseSinkOptions } from "./connectors/sse/sse-sink.ts";
export { type SseEvent, sseSource, type SseSourceOptions } from "./connectors/sse/sse-source.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "./index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
