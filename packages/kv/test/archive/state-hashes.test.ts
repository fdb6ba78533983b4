import * as fc from "fast-check";
import { expect, it } from "vitest";
import { KvStateMachine } from "../../src/index.ts";
import { StateHash } from "../../src/store/state-hash.ts";
import { arbitraryCommand } from "../arbitrary-command.ts";
import { put, run } from "../machine.ts";

function naiveHash(store: KvStateMachine, revision: number): string {
  const hash = new StateHash();
  const entries = store.reads.rangeAt(revision, "\0", "\0");
  for (const entry of entries) hash.add(entry);
  return hash.digest([entries.length]);
}

it("the state hashes equal those of a full scan, after any commands", async () => {
  const steps = fc.array(fc.tuple(fc.array(arbitraryCommand, { maxLength: 8 }), fc.nat(5)));
  await fc.assert(
    fc.property(steps, async (all) => {
      const store = new KvStateMachine();
      for (const [commands, back] of all) {
        for (const command of commands) run(store, command);
        const start = Math.max(1, store.compactRevision, store.revision - back);
        expect(await store.exportFrom(start + 1).stateHashes!()).toEqual({
          start: naiveHash(store, start),
          end: naiveHash(store, store.revision),
        });
      }
    }),
    { numRuns: 40 },
  );
});

it("a large store is hashed in slices, between which it accepts writes", async () => {
  const store = new KvStateMachine();
  const value = "v".repeat(1_000);
  for (let at = 0; at < 1_500; at++) run(store, put(`key/${at}`, value));
  const { revision } = store;
  let pauses = 0;
  const hashes = await store.exportFrom(700).stateHashes!(async () => {
    pauses++;
    for (const key of ["a", "key/5", "z"]) run(store, put(`${key}${pauses}`));
    run(store, { kind: "delete", key: `key/${pauses}` });
  });
  expect(pauses).toBeGreaterThan(5);
  expect(hashes).toEqual({ start: naiveHash(store, 699), end: naiveHash(store, revision) });
});

it.each([0, 1, 2, 4, 6])(
  "a large delete is hashed in slices, and a compaction in pause %i gives no wrong hash",
  async (compactAt) => {
    const store = new KvStateMachine();
    for (let at = 0; at < 150; at++) run(store, put(`key/${at}`, "v".repeat(10_000)));
    const { end: start } = await store.exportFrom(0).stateHashes!();
    run(store, { kind: "delete", key: "key/", rangeEnd: "key/9" });
    const { revision } = store;
    const end = naiveHash(store, revision);
    let pauses = 0;
    const hashes = await store.exportFrom(revision).stateHashes!(async () => {
      run(store, put(`key/${++pauses}`));
      if (pauses === compactAt) run(store, { kind: "compact", revision: store.revision });
    });
    expect(pauses).toBeGreaterThanOrEqual(compactAt || 6);
    expect(hashes.start).toBe(compactAt ? undefined : start);
    expect(compactAt ? [end, undefined] : [end]).toContain(hashes.end);
    expect((await store.exportFrom(0).stateHashes!()).end).toBe(naiveHash(store, store.revision));
  },
);
