import { appendFileSync } from "node:fs";
import {
  boundedDisorder,
  createPipeline,
  fromArray,
  type Pipeline,
  type Sink,
  tumbling,
} from "../../../src/index.ts";

export interface Argument {
  /** The event times of both sources. */
  readonly times: readonly number[];
  /** The file that results are appended to. */
  readonly output: string;
}

/** Sums two sources in windows, and joins them. Odd and even times are separate keys and splits. */
export default function program({ times, output }: Argument): Pipeline {
  const pipeline = createPipeline();
  const parity = (atMs: number): string => (atMs % 2 === 0 ? "even" : "odd");
  const watermarks = boundedDisorder<number>((atMs) => atMs, 0);
  const left = pipeline.from(fromArray(times, { splits: parity }), { watermarks }).named("left");
  const right = pipeline.from(fromArray(times), { watermarks }).named("right");
  const sink: Sink<string> = {
    recover: () => {},
    open: () => ({
      write: (lines) => appendFileSync(output, `${lines.join("\n")}\n`),
      prepare: () => undefined,
      commit: () => {},
    }),
  };
  left
    .union(right)
    .named("both")
    .keyBy(parity)
    .window(tumbling(10))
    .reduce((sum, atMs) => sum + atMs)
    .named("sums")
    .map((sum) => `sum ${sum}`)
    .to(sink, "sum sink");
  left
    .keyBy(parity)
    .intervalJoin(right.keyBy(parity), { fromMs: 0, toMs: 0 }, (atMs) => `pair ${atMs}`)
    .named("pairs")
    .to(sink, "pair sink");
  return pipeline;
}
