/**
 * Sources and sinks for iterables, Node.js streams and web streams.
 *
 * @packageDocumentation
 */
import type { Rule } from "@quorate/runtime/options/internal";
import type { Source } from "./graph/connector.ts";
import { validate } from "./base/stream-error.ts";
import { closedBy } from "./connectors/streams/closable.ts";
import {
  STREAM_SOURCE_RULES,
  streamSource,
  type StreamSourceOptions,
} from "./connectors/streams/stream-source.ts";

export { webSink, writableSink } from "./connectors/streams/sinks.ts";
export type { StreamSourceOptions } from "./connectors/streams/stream-source.ts";

const ITERABLE: Rule = {
  expected: "an iterable or a stream (call a generator function to get one)",
  accepts: (value) => Symbol.asyncIterator in Object(value) || Symbol.iterator in Object(value),
};

/**
 * Reads the values of an iterable, a Node.js `Readable` or a web `ReadableStream` as records. One
 * subtask reads them, as fast as the pipeline processes them. They cannot be replayed; see
 * `afterLoss`. The end of the run closes the iterable, as leaving a `for await` loop does.
 *
 * @throws {StreamError} `invalid-option`
 */
export function iterableSource<T>(
  iterable: AsyncIterable<T> | Iterable<T>,
  options?: StreamSourceOptions,
): Source<T> {
  validate.argument("iterable", iterable, ITERABLE);
  const checked = validate.options("iterableSource", options, STREAM_SOURCE_RULES);
  return streamSource(
    (signal) => closedBy(signal, iterable),
    (records) => ({ records }),
    checked,
  );
}
// Loads the main entry point's types, so that an app's declarations can name them.
export type {} from "./index.ts"; // oxlint-disable-line unicorn/require-module-specifiers
