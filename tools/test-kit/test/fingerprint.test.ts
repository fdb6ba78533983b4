import { entryOf } from "@quorate/replication/internal";
import { expect, it } from "vitest";
import { fingerprint } from "../src/explorer/fingerprint.ts";

function listOf(payload: number, offset: number) {
  const record = new Uint8Array(new ArrayBuffer(64), offset, 8);
  record.set([1, 1, 0, 0, 0, 0, 0, payload]);
  return [entryOf(record)];
}

it("identifies a log by the bytes of its entries, wherever they are stored", () => {
  const expected = fingerprint(listOf(1, 0));
  for (const offset of [0, 8, 56]) {
    expect(fingerprint(listOf(1, offset))).toBe(expected);
    expect(fingerprint(listOf(2, offset))).not.toBe(expected);
  }
});

it("rejects a buffer whose relevant bytes are unknown", () => {
  expect(() => fingerprint({ pool: new ArrayBuffer(8) })).toThrow("without a view");
});
