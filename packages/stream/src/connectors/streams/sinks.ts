import type { Writable } from "node:stream";
import { describeValue, is, messageOf } from "@quorate/runtime/options/internal";
import type { Sink, SinkWriter } from "../../graph/connector.ts";
import { brokenStream } from "../../base/permanent-failure.ts";
import { StreamError, validate } from "../../base/stream-error.ts";
import { encodeAll, strictString, unlessStringOrBytes } from "../shared/encoding.ts";

/**
 * Writes each record to a Node.js stream, respecting backpressure. Delivery is at least once: a
 * restart repeats what was written after the last checkpoint. The sink does not end the stream. If
 * the stream fails, for example with `EPIPE`, the run ends with `sink-failed`.
 *
 * @param encode Returns a string or bytes, or any value if the stream is in object mode. It may
 * be async.
 * @throws {StreamError} `invalid-option`
 */
export function writableSink<T>(writable: Writable, encode: (value: T) => unknown): Sink<T> {
  validate.argument("encode", encode, is.function);
  const toChunk = encode === String ? strictString : encode;
  return chunksSink(writable, (records) => {
    // Other implementations of `Writable` may not have this property.
    const { writableObjectMode = true } = writable as Partial<Writable>;
    const problemOf = writableObjectMode ? unlessMissing : unlessStringOrBytes;
    return encodeAll(records, toChunk, problemOf);
  });
}

/** Writes the chunks that `encode` returns for each batch. It must return at least one. */
export function chunksSink<T>(
  writable: Writable,
  encode: (records: readonly T[]) => readonly unknown[] | Promise<readonly unknown[]>,
): Sink<T> {
  validate.argument("writable", writable, is.object("a Writable", ["write", "on"]));
  let failure: Error | undefined;
  // The listener is never removed: without one, a closed pipe crashes the process.
  writable.on("error", (error) => (failure = error));
  const write = (chunk: unknown, isLast: boolean): Promise<void> =>
    new Promise((resolve, reject) => {
      if (failure) return reject(writeError(failure));
      const done = (error?: Error | null): void => (error ? reject(writeError(error)) : resolve());
      // Wait for the callback only under backpressure, and for a batch's last chunk.
      if (writable.write(chunk, done) && !isLast) resolve();
    });
  return atLeastOnce(async (records) => {
    const chunks = await encode(records);
    for (const [at, chunk] of chunks.entries()) await write(chunk, at === chunks.length - 1);
  });
}

/**
 * Same as `writableSink`, for a web stream. Records are written unchanged.
 *
 * @throws {StreamError} `invalid-option`
 */
export function webSink<T>(stream: WritableStream<T>): Sink<T> {
  validate.argument("stream", stream, is.object("a WritableStream", ["getWriter"]));
  return atLeastOnce(async (records) => {
    const writer = stream.getWriter();
    try {
      let written = Promise.resolve();
      for (const record of records) {
        await writer.ready;
        written = writer.write(record);
        written.catch(() => {}); // The next `ready`, or the last write, reports the error.
      }
      await written;
    } catch (error) {
      throw writeError(error);
    } finally {
      writer.releaseLock();
    }
  });
}

/** Creates a sink that writes immediately and has no transactions. */
export function atLeastOnce<T>(write: (records: readonly T[]) => Promise<void>): Sink<T> {
  const writer: SinkWriter<T> = { write, prepare: () => undefined, commit: () => {} };
  return { recover: () => {}, open: () => writer };
}

function unlessMissing(chunk: unknown): string | undefined {
  if (chunk !== undefined && chunk !== null) return undefined;
  return `encode must return a value, not ${describeValue(chunk)}`;
}

function writeError(cause: unknown): StreamError {
  const message = `cannot write to the stream: ${messageOf(cause)}`;
  return brokenStream(new StreamError("unavailable", message, { cause }));
}
