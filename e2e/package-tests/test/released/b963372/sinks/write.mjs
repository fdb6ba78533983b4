// The position of a file source, and uncommitted transactions of the file and key-value sinks.
import { kvSink } from "@quorate/kv/stream";
import { filesSink } from "@quorate/stream/files";
import { writePipeline } from "../interrupted-pipeline.mjs";
import { openKv } from "../writing.mjs";

const { kv, stop } = await openKv("stored/store");
await writePipeline((checkpoints) => ({
  files: filesSink({ folder: "stored/output", encode: JSON.stringify }),
  kv: kvSink({ store: kv, prefix: "out/", keyOf: ({ id }) => `order/${id}`, checkpoints }),
}));
await stop();
process.exit();
