import { entryOf } from "@quorate/replication/internal";
import { EntryList } from "@quorate/replication/internal";
import { expect, it } from "vitest";
import { fingerprint } from "../src/explorer/fingerprint.ts";

function listOf(payload: number, offset: number, isPacked: boolean) {
  const record = new Uint8Array(new ArrayBuffer(64), offset, 8);
  record.set([1, 1, 0, 0, 0, 0, 0, payload]);
  const list = new EntryList();
  list.push(entryOf(record));
  if (isPacked) list.packBefore(1);
  return list;
}

it("identifies a log by the bytes of its entries, wherever they are stored", () => {
  const expected = fingerprint(listOf(1, 0, false));
  for (const offset of [0, 8, 56]) {
    expect(fingerprint(listOf(1, offset, true))).toBe(expected);
    expect(fingerprint(listOf(2, offset, true))).not.toBe(expected);
  }
});

it("rejects a buffer whose relevant bytes are unknown", () => {
  expect(() => fingerprint({ pool: new ArrayBuffer(8) })).toThrow("without a view");
});
