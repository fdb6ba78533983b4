import assert from "node:assert/strict";
import {
  boundedDisorder,
  createPipeline,
  fromArray,
  MemorySink,
  outputTag,
  runForTest,
  tumbling,
} from "@quorate/stream";
import { box, dot, path, picture, text } from "../svg.ts";

/** The event times of the orders in seconds, in the order of their arrival. */
const ORDERS = [4, 7, 11, 9, 15, 6, 18];
const WINDOW_S = 10;
const BOUND_S = 3;
const ROW_HEIGHT = 34;

interface Arrival {
  readonly atS: number;
  /** The watermark after this order. */
  readonly watermarkS: number;
  isLate: boolean;
  result?: string;
}

export async function streamWatermark(): Promise<string> {
  const arrivals: Arrival[] = [];
  const strategy = boundedDisorder((atS: number) => atS * 1_000, BOUND_S * 1_000);
  const after = (atS: number, timestampMs: number): number => {
    const watermarkMs = strategy.after(atS, timestampMs);
    const watermarkS = Math.max(arrivals.at(-1)?.watermarkS ?? 0, watermarkMs / 1_000);
    arrivals.push({ atS, watermarkS, isLate: false });
    return watermarkMs;
  };
  const late = outputTag<number>("late");
  const [counts, lateOrders] = [new MemorySink<number>(), new MemorySink<number>()];
  const pipeline = createPipeline();
  const windows = pipeline
    .from(fromArray(ORDERS, { batchSize: 1 }), { watermarks: { ...strategy, after } })
    .keyBy(() => "all")
    .window(tumbling(WINDOW_S * 1_000))
    .lateTo(late)
    .aggregate(
      { create: () => 0, add: (count) => count + 1, result: (count) => count },
      (count, { startMs }) => {
        if (startMs === 0) arrivals.at(-1)!.result = `emits: ${count} orders`;
        return count;
      },
    );
  windows.to(counts, "counts");
  windows.sideOutput(late).to(lateOrders, "late");
  await runForTest(pipeline);

  for (const arrival of arrivals) arrival.isLate = lateOrders.committed.includes(arrival.atS);
  assert.deepEqual([counts.committed, lateOrders.committed], [[3, 3], [6]]);
  assert.equal(arrivals.find(({ result }) => result)?.atS, 15);
  return draw(arrivals);
}

function draw(arrivals: readonly Arrival[]): string {
  const xOf = (seconds: number): number => 20 + 18 * seconds;
  const yOf = (row: number): number => 84 + ROW_HEIGHT * row;
  const bottom = yOf(arrivals.length);
  const windows = (["blue", "green"] as const).flatMap((tone, index) => {
    const startS = index * WINDOW_S;
    const label = `window ${startS} to ${startS + WINDOW_S} s`;
    return box(xOf(startS + WINDOW_S / 2), 34, xOf(WINDOW_S) - xOf(0) - 4, label, tone);
  });
  const stairs = arrivals.flatMap(({ watermarkS }, row) => [
    "H",
    xOf(watermarkS),
    "V",
    yOf(row + 1),
  ]);
  const orders = arrivals.flatMap(({ atS, isLate, result }, row) => {
    const tone = isLate ? "red" : atS < WINDOW_S ? "blue" : "green";
    return [
      dot(xOf(atS), yOf(row), 5, `solid ${tone}`),
      text(xOf(atS) + 9, yOf(row), isLate ? `${atS}, late` : `${atS}`, `start halo ${tone}`),
      ...(result ? [box(xOf(3.6), yOf(row) - 13, 126, result, "blue")] : []),
    ];
  });
  return picture("A watermark closes a window", bottom + 34, [
    text(200, 18, "event time →      order of arrival ↓", "plain"),
    ...windows,
    ...[0, WINDOW_S, 2 * WINDOW_S].map((seconds) =>
      path(["M", xOf(seconds), 62, "V", bottom], "rule"),
    ),
    path(["M", xOf(0), yOf(0), ...stairs], "line dashed orange"),
    text(xOf(arrivals.at(-1)!.watermarkS), bottom + 14, "watermark", "orange"),
    ...orders,
  ]);
}
