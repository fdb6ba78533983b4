import { createPipeline, fromArray, MemorySink, runForTest } from "@quorate/stream";

const sink = new MemorySink<string>();
const pipeline = createPipeline();
pipeline
  .from(fromArray([1, 2, 3]))
  .asyncMap(async (id, { signal }) => `user ${id}${signal.aborted ? "!" : ""}`, {
    timeoutMs: 1_000,
    maxRetries: 2,
    retryDelayMs: 100,
    onFailure: (id) => `user ${id}: unknown`,
  })
  .to(sink, "users");
await runForTest(pipeline);
console.log(sink.committed);
