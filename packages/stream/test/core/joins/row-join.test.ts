import { describe, expect, it, vi } from "vitest";
import {
  type DeadLetter,
  deadLetter,
  MemorySink,
  outputTag,
  runForTest,
  runPipeline,
} from "../../../src/index.ts";
import { joined, pairOf, ROWS, type Row } from "./joined-rows.ts";

describe("tableJoin with row IDs", () => {
  it("deletes the result of a pair whose function throws, and reports a dead letter", async () => {
    const tag = outputTag<DeadLetter>("failed");
    const rows: Row[] = [
      { side: "right", id: 1, key: 1 },
      { side: "left", id: 1, key: 1, value: 1 },
      { side: "left", id: 1, key: 1 },
    ];
    const changes = joined(rows, ({ value }) => value!.toFixed()).onError(deadLetter(tag));
    const [sink, letters] = [new MemorySink(), new MemorySink<DeadLetter>()];
    changes.sideOutput(tag).to(letters, "letters");
    await runForTest(changes.to(sink, "out"));
    expect(sink.committed).toMatchObject([{ after: "1" }, { before: "1", after: undefined }]);
    expect(letters.committed).toMatchObject([{ operator: "join (pairs)" }]);
  });

  it.each([
    ["emits unchanged results by default", {}, 4, [1, 1, 1, 2]],
    ["skips equal rows and results with skipUnchanged", { skipUnchanged: true }, 3, [1, 2]],
  ])("%s", async (_, option, calls, values) => {
    const updates = [{ value: 1 }, { value: 1 }, { value: 1, text: "unused" }, { value: 2 }];
    const rows: Row[] = [
      { side: "left", id: 1, key: 1 },
      ...updates.map((update): Row => ({ side: "right", id: 1, key: 1, ...update })),
    ];
    const join = vi.fn<(left: Row, right: Row) => object>((_left, { value }) => ({ value }));
    const sink = new MemorySink();
    await runForTest(
      joined(rows, join as never, { left: ROWS, right: ROWS, ...option }).to(sink, "out"),
    );
    expect(sink.committed).toMatchObject(values.map((value) => ({ after: { value } })));
    expect(join).toHaveBeenCalledTimes(calls);
  });

  it("fails if a deletion's ID has another type than the row's", async () => {
    const rows = [{ id: 1, key: 1 }, { id: "1" }, { id: "2" }].map((each) => ({
      side: "left",
      ...each,
    }));
    const pipeline = joined(rows as Row[]).to(new MemorySink(), "out");
    await expect(runForTest(pipeline, { onError: "skip" })).rejects.toThrow(
      "number and string IDs",
    );
  });

  it("stores nothing for deleted rows", async () => {
    const rows = [{ key: 1 }, { key: 2 }, {}].flatMap((key): Row[] => [
      { side: "left", id: 1, value: 1, ...key },
      { side: "right", id: 1, ...key },
    ]);
    const run = runPipeline(joined(rows).to(new MemorySink(), "out"));
    await run.done;
    const { operators } = await run.metrics();
    const ids = ["join", "join (left)", "join (right)", "join (pairs)"];
    expect(ids.map((id) => operators.get(id)?.stateRows)).toEqual([0, 0, 0, 0]);
  });

  it.each([
    [{ left: ROWS }, "right"],
    [{ left: ROWS, right: { isDeleted: ROWS.isDeleted } }, "idOf"],
    [{ left: ROWS, right: { ...ROWS, ttl: { ttlMs: 5 } } }, "ttl"],
  ])("rejects incomplete or mixed options (%#)", (options, name) => {
    expect(() => joined([], pairOf, options as never)).toThrow(name);
  });
});
