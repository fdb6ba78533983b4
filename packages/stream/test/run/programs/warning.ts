import { emitWarning } from "@quorate/runtime/internal";
import { createPipeline, fromArray, MemorySink, type Pipeline } from "../../../src/index.ts";

/** Causes a warning in each thread while it runs. */
export default function program(): Pipeline {
  const pipeline = createPipeline();
  pipeline
    .from(fromArray(Array.from({ length: 50 }, (_, at) => `word ${at % 25}`)))
    .keyBy((word) => word)
    .reduce((word) => (emitWarning("QUORATE_TEST", "ran", { err: new Error("cause") }), word))
    .to(new MemorySink(), "sink");
  return pipeline;
}
