import { mkdirSync } from "node:fs";
import { createPipeline, fileCheckpoints, runPipeline } from "@quorate/stream";
import { filesSink, filesSource, jsonLines } from "@quorate/stream/files";
import { ready, record } from "./drill.mjs";

mkdirSync("orders", { recursive: true });
const pipeline = createPipeline();
pipeline
  .from(filesSource({ directory: "orders", format: jsonLines(), follow: true, pollMs: 20 }))
  .named("orders")
  .map(({ id }) => (record("started", id), id))
  .to(filesSink({ directory: "output", encode: (id) => id }), "output");

const checkpoints = fileCheckpoints({ directory: "checkpoints" });
const run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 200 });
ready();

process.once("SIGTERM", () => void run.stop());
await run.done;
