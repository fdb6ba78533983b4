import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { Archive, type ArchiveWriter, type PointInTime } from "../../src/archive/index.ts";
import { type ExtendedKvClient, KvStateMachine } from "../../src/index.ts";
import { startLocalKv } from "../../src/local/index.ts";
import { MemoryObjects } from "./memory-objects.ts";

const DAY_MS = 86_400_000;
const SEEDS = Array.from({ length: 24 }, (_, seed) => seed);

interface Store {
  readonly kv: ExtendedKvClient;
  /** Undefined if the store is backed up by a scheduled `create`. */
  readonly follower: ArchiveWriter | undefined;
  /** The state of its last backup. */
  saved?: { readonly history: string; readonly value: string | undefined };
}

async function valueAt(archive: Archive, moment: PointInTime): Promise<string | undefined> {
  const machine = new KvStateMachine();
  await archive.restore(machine, moment);
  return machine.reads.get("k")?.value;
}

describe("stores with the same ID in one archive", () => {
  it.for(SEEDS)(
    "succeed each other, or are neither pruned nor confused (seed %i)",
    async (seed) => {
      const random = seededRandom(`${seed}`);
      const pick = <T>(items: readonly T[]): T => items[Math.floor(random.next() * items.length)]!;
      const clock = new VirtualClock();
      const objects = new MemoryObjects();
      const archive = new Archive({ objects }, { clock, random });
      await using running = new AsyncDisposableStack();
      const stores: Store[] = [];
      let hasRivals = false;
      for (let step = 0; step < 10; step++) {
        await clock.advance(DAY_MS);
        if (step === 0 || (!hasRivals && random.next() < 0.3)) {
          const kv = await running.use(await startLocalKv({ keepRevisions: 2 })).client();
          if (step > 0) await archive.restore(kv, { timeMs: pick(await archive.parts()).madeAtMs });
          stores.push({ kv, follower: pick([running.use(archive.writer(kv)), undefined]) });
        }
        // With an even seed, every restore is a recovery: no earlier store runs again.
        const store = seed % 2 === 0 || !stores.at(-1)!.saved ? stores.at(-1)! : pick(stores);
        hasRivals ||= store !== stores.at(-1);
        // Six writes compact the revisions after the last backup.
        for (let left = pick([0, 1, 6]); left > 0; left--)
          await store.kv.put("k", `${step} ${left}`);
        await using scheduled = archive.writer(store.kv, { consolidateEveryMs: Infinity });
        const { position } = await (store.follower ?? scheduled).add();
        store.saved = { history: position.history, value: await store.kv.getString("k") };

        if (!hasRivals) {
          await archive.prune({ days: 10 });
          expect(await valueAt(archive, {})).toBe(store.saved.value);
          continue;
        }
        const both = /and its copy.*writer \w{12}.*writer \w{12}/;
        await expect(archive.prune({ days: 0 })).rejects.toThrow(both);
        await expect(valueAt(archive, {})).rejects.toThrow(both);
        await expect(valueAt(archive, { timeMs: clock.wallTime() })).rejects.toThrow(both);
        for (const { saved } of stores) {
          expect(await valueAt(archive, { history: saved!.history })).toBe(saved!.value);
        }
      }

      await running.disposeAsync();
      // The remedy of the message: only the parts of one writer stay.
      const parts = await archive.parts();
      for (const { name } of parts) {
        if (!name.endsWith(`_${parts[0]!.writer}.kv`)) await objects.remove(name);
      }
      await archive.prune({ days: 0 });
      expect(await valueAt(archive, {})).toBe(stores[0]!.saved!.value);
    },
  );
});
