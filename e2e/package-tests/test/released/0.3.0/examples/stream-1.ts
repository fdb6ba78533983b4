import { boundedDisorder, createPipeline, fromArray, runPipeline, tumbling } from "@quorate/stream";
import { linesSink } from "@quorate/stream/lines";

const orders = [
  { at: "2026-05-01T12:00:10Z", district: "north", cents: 1200 },
  { at: "2026-05-01T12:01:02Z", district: "south", cents: 500 },
  { at: "2026-05-01T12:00:59Z", district: "north", cents: 800 }, // 3 s late
  { at: "2026-05-01T12:01:30Z", district: "north", cents: 700 },
];

const pipeline = createPipeline();
pipeline
  .from(fromArray(orders), { watermarks: boundedDisorder(({ at }) => Date.parse(at), 5_000) })
  .keyBy(({ district }) => district)
  .window(tumbling(60_000))
  .aggregate(
    { create: () => 0, add: (sum, { cents }) => sum + cents, result: (sum) => sum },
    (cents, { key, startMs }) => `${new Date(startMs).toISOString()} ${key} ${cents}`,
  )
  .to(linesSink(process.stdout), "revenue");

await runPipeline(pipeline).done;
