import {
  boundedDisorder,
  createPipeline,
  fromArray,
  MemorySink,
  runPipeline,
  tumbling,
} from "@quorate/stream";

const orders = [
  { district: "north", cents: 1200, atMs: 1_000 },
  { district: "south", cents: 500, atMs: 61_000 },
  { district: "north", cents: 800, atMs: 59_000 }, // late by two seconds: in bounds
];
const revenue = new MemorySink<{ district: string; minute: number; cents: number }>();
const pipeline = createPipeline();
pipeline
  .from(fromArray(orders), { watermarks: boundedDisorder(({ atMs }) => atMs, 5_000) })
  .keyBy(({ district }) => district)
  .window(tumbling(60_000))
  .aggregate(
    { create: () => 0, add: (sum, { cents }) => sum + cents, result: (sum) => sum },
    (cents, { key, startMs }) => ({ district: key, minute: startMs / 60_000, cents }),
  )
  .named("revenue per minute")
  .to(revenue, "revenue");

const run = runPipeline(pipeline);
console.log(await run.done); // "finished": the source has ended, all is committed
console.log(revenue.committed);
console.log(pipeline.explain(await run.metrics()));
