import { createPipeline, fromArray, MemorySink, runForTest } from "@quorate/stream";

const clicks = ["ann", "bob", "ann", "ann"];
const first = new MemorySink<string>();
const pipeline = createPipeline();
pipeline
  .from(fromArray(clicks, { batchSize: 1 }))
  .keyBy((user) => user)
  .process<string>((context) => {
    const visits = context.state.value<number>("visits", {
      ttlMs: 1_500,
      domain: "processing", // or "event"
      refreshOn: "write", // or "read-and-write"
    });
    return {
      onRecord(user) {
        const count = (visits.get() ?? 0) + 1;
        visits.set(count);
        context.emit(`${user} ${count}`);
      },
    };
  })
  .to(first, "visits");
await runForTest(pipeline, { batchMs: 1_000 }); // a second passes with each click
console.log(first.committed); // ann 1, bob 1, ann 1, ann 2
