import { pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { NamespaceHistory } from "../src/backup/namespace-history.ts";

/** Reads the changes of revisions 1 to 3 from a watch that yields a batch every 25 s. */
async function changesFrom(batchAt: (step: number) => object) {
  const clock = new VirtualClock();
  async function* watch(_keys, { signal }) {
    for (let step = 1; ; step++) {
      await pause(clock, 25_000, [signal]);
      signal.throwIfAborted();
      yield batchAt(step);
    }
  }
  const changes = new NamespaceHistory({ watch }, clock, "fs/").changesBetween(0, 3);
  const [result] = await Promise.all([changes, clock.advance(80_000)]);
  return result;
}

function deletion(revision: number, value = new Uint8Array()) {
  const kv = { key: Buffer.from(`fs/entries/root/${revision}`), value, modRevision: revision };
  return { revision, events: [{ kind: "delete", kv }] };
}

it("an incremental backup waits for as long as changes keep arriving", async () => {
  expect(await changesFrom(deletion)).toMatchObject([1, 2, 3].map((revision) => ({ revision })));
});

it("an incremental backup fails if the watch only repeats its revision", async () => {
  await expect(changesFrom(() => ({ revision: 0, events: [] }))).rejects.toMatchObject({
    code: "unavailable",
  });
});

it("an incremental backup does not collect more than 64 MiB of changes", async () => {
  expect(await changesFrom((step) => deletion(step, new Uint8Array(2 ** 25)))).toBeUndefined();
});
