import { createPipeline } from "@quorate/stream";
import { filesSource, textLines } from "@quorate/stream/files";

const pipeline = createPipeline();
const writer = { write() {}, prepare() {}, commit() {} };
pipeline
  .from(filesSource({ directory: "stored/in", format: textLines(), recursive: true }))
  .named("in")
  .to({ recover() {}, open: () => writer }, "out");
export default () => pipeline;
