import { expect, it } from "vitest";
import { decodeResult, encodeCommand, KvStateMachine, put } from "../src/index.ts";
import { QUOTA_EXEMPT } from "../src/store/quota.ts";

it("a full store accepts only small transactions with QUOTA_EXEMPT, and stays full", () => {
  const machine = new KvStateMachine({ quotaBytes: 100 });
  let index = 0;
  const write = (compares, bytes: number) => {
    const success = [put("key", new Uint8Array(bytes))];
    const command = encodeCommand({ kind: "transaction", compares, success, failure: [] });
    return decodeResult(machine.apply([{ index: ++index, command }])[0]);
  };
  expect(write([], 200)).toMatchObject({ code: "no-space" });
  expect(write([QUOTA_EXEMPT], 200)).toMatchObject({ succeeded: true });
  expect(write([QUOTA_EXEMPT], 70_000)).toMatchObject({ code: "no-space" });
  expect(write([], 1)).toMatchObject({ code: "no-space" });
});
