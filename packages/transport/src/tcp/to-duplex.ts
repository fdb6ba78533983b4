import { Duplex, finished } from "node:stream";
import { emitWarning } from "@quorate/runtime";
import { is, messageOf } from "@quorate/runtime/options";
import { WindowedStream } from "../session/windowed-stream.ts";
import { TransportError } from "../transport-error.ts";
import type { TransportStream } from "../transport-stream.ts";
import { validate } from "../validate.ts";

const TOO_LATE = "the stream has ended; to reply after its input, pass allowHalfOpen to toDuplex";

/**
 * Wraps a stream of any transport in a Node.js `Duplex`, which takes over reading and writing.
 * Destroying the duplex resets the stream, and a reset destroys the duplex with `stream-reset`.
 *
 * If nothing was written or piped to the duplex when its input has been read to the end, it ends
 * its own side too. To reply after that, set `allowHalfOpen`.
 *
 * @throws {TransportError} `invalid-option`.
 */
export function toDuplex(
  stream: TransportStream,
  options?: { readonly allowHalfOpen?: boolean },
): Duplex {
  const checked = validate.options("toDuplex", options, { allowHalfOpen: is.boolean });
  const chunks = stream[Symbol.asyncIterator]();
  const fail = (error: Error): void => void duplex.destroy(error);
  const read = (): void =>
    void chunks
      .next()
      .then(({ done, value }) => duplex.push(done ? null : value))
      .catch(fail);
  const duplex: Duplex = new Duplex({
    allowHalfOpen: checked.allowHalfOpen ?? false,
    // Otherwise a completed `for await` loop would destroy the duplex before it can reply.
    autoDestroy: false,
    read,
    write(chunk: Uint8Array, _, done) {
      duplex.allowHalfOpen = true;
      stream.write(chunk).then(() => done(), done);
    },
    final(done) {
      // A sender that has finished may be gone, which must not fail the pipeline of its data.
      const isAutomatic = duplex.readableEnded && !duplex.allowHalfOpen;
      stream.end().then(
        () => done(),
        (error: Error) => done(isAutomatic ? null : error),
      );
    },
    destroy(error, done) {
      const isComplete = duplex.readableEnded && duplex.writableFinished;
      if (!isComplete) stream.reset(messageOf(error ?? "the stream was destroyed"));
      done(error);
    },
  });
  duplex.on("pipe", (source) => {
    duplex.allowHalfOpen = true;
    // On Node.js 20, `pipeline` would drop the data and succeed.
    if (duplex.writableEnded) source.destroy(new TransportError("stream-reset", TOO_LATE));
  });
  duplex.once("end", () => duplex.allowHalfOpen || warnOfLateData(duplex));
  finished(duplex, (error) => duplex.destroy(error ?? undefined));
  duplex[Symbol.asyncDispose] = async () => {
    // A reset would discard the data that the peer has not read yet.
    if (duplex.writableEnded) duplex.once("data", () => duplex.destroy()).resume();
    else duplex.destroy();
  };
  // Only a read reveals a reset, and none is pending after the end or under backpressure.
  if (stream instanceof WindowedStream) {
    const { onClosed } = stream;
    stream.onClosed = () => (onClosed(), read());
  }
  duplex.read(0);
  return duplex;
}

/** Node.js emits no error for a write to a stream that has already closed. */
function warnOfLateData(duplex: Duplex): void {
  for (const name of ["write", "end"] as const) {
    const method = duplex[name].bind(duplex) as (...args: unknown[]) => never;
    duplex[name] = (...args: unknown[]) => {
      const hasData = args[0] && typeof args[0] !== "function";
      if (hasData && duplex.writableEnded) emitWarning("QUORATE_LATE_REPLY", TOO_LATE);
      return method(...args);
    };
  }
}
