import { expect, it } from "vitest";
import { ExchangeOutput } from "../../../src/core/exchange/exchange-output.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";

it("back-to-back checkpoints leave a single credit to the records", () => {
  let isBlocked = false;
  const output = new ExchangeOutput({
    exchange: { by: "broadcast" },
    subtask: 0,
    subtasks: 2,
    keyGroups: 4,
    codec: v8Codec,
    batchRecords: 10,
    credits: 1,
    backpressure: { set: (value) => (isBlocked = value) },
    onBarrier: () => {},
    send: () => {},
  });
  output.barrier(1);
  output.watermark(10);
  output.barrier(2);
  expect(isBlocked).toBe(false);
  output.record("record" as never, 20);
  output.barrier(3);
  expect(isBlocked).toBe(true);
});
