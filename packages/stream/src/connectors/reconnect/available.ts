import type { Readable } from "node:stream";
import type { Clock } from "@quorate/runtime";

export interface SilenceLimit {
  readonly clock: Clock;
  /** Time without data, in ms, after which the stream fails. */
  readonly maxSilenceMs: number;
}

/**
 * Reads a stream to its end, and yields all buffered chunks together. The stream is read only on
 * demand, so backpressure reaches the sender. It is destroyed when the iteration ends.
 */
export async function* available<C>(
  stream: Readable,
  silence?: SilenceLimit,
): AsyncGenerator<readonly C[], void> {
  const failure: { error?: Error } = {};
  let wake = (): void => {};
  stream.on("error", (error) => {
    failure.error = error;
    wake();
  });
  for (const event of ["readable", "end", "close"]) stream.on(event, () => wake());
  try {
    for (;;) {
      const chunks: C[] = [];
      for (let chunk = stream.read() as C | null; chunk !== null; chunk = stream.read()) {
        chunks.push(chunk);
      }
      if (chunks.length > 0) {
        yield chunks;
        continue;
      }
      if (failure.error) throw failure.error;
      if (stream.readableEnded || stream.destroyed) return;
      const woken = new Promise<void>((resolve) => (wake = resolve));
      const timer = silence?.clock.setTimer(silence.maxSilenceMs, () => {
        stream.destroy(new Error(`no data arrived for ${silence.maxSilenceMs} ms`));
      });
      await woken;
      timer?.cancel();
    }
  } finally {
    stream.destroy();
  }
}
