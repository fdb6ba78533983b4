import {
  createPipeline,
  MemorySink,
  type Pipeline,
  type SourceContext,
} from "../../../src/index.ts";

/** Stalls inside a snapshot, which it starts only if its checkpoints are durable. */
export default function program(): Pipeline {
  async function* open({ subtask, hasDurableCheckpoints }: SourceContext) {
    if (subtask > 0 || !hasDurableCheckpoints) return;
    yield { records: [1], position: 1, defersCheckpoints: true };
    await new Promise(() => {});
  }
  return createPipeline().from({ open }).to(new MemorySink(), "sink");
}
