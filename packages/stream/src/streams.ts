/**
 * Sources and sinks for iterables, Node.js streams and web streams.
 *
 * @packageDocumentation
 */
export { webSink, writableSink } from "./connectors/streams/sinks.ts";
export { iterableSource, type StreamSourceOptions } from "./connectors/streams/stream-source.ts";
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "./index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
