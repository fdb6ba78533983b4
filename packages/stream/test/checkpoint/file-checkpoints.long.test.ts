import { FileSystemError, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { fileCheckpoints } from "../../src/index.ts";
import { incarnation, State } from "./keyed-state.ts";

describe("file checkpoints", () => {
  it("restore the last acknowledged checkpoint or a later one after a power loss at any operation", async () => {
    await fc.assert(
      fc.property(
        fc.array(incarnation, { minLength: 1, maxLength: 4 }),
        fc.nat(),
        fc.integer({ min: 2, max: 6 }),
        async (incarnations, seed, maxLayers) => {
          const disk = new MemoryFileSystem();
          const random = seededRandom(seed);
          const states = new Map<number, readonly string[]>();
          let [kept, committed] = [0, 0];
          for (const { checkpoints, powerLossAt } of incarnations) {
            let operations = 0;
            disk.onOperation = ({ path }) => {
              if (++operations >= powerLossAt) throw new FileSystemError("io-error", path, "off");
            };
            const store = fileCheckpoints({ directory: "/ck", fileSystem: disk, maxLayers });
            let id = 0;
            try {
              const latest = await store.latest();
              id = latest?.id ?? 0;
              expect(id).toBeGreaterThanOrEqual(Math.max(kept, committed));
              const state = State.of(latest?.layers ?? []);
              expect(state.contents).toEqual(states.get(id) ?? []);
              expect(latest?.layers.length ?? 0).toBeLessThan(maxLayers);
              let base = latest?.id;
              for (const { puts, isCommitted } of checkpoints) {
                for (const { key, slot, value } of puts) state.put(key, slot, value);
                id++;
                states.set(id, state.contents);
                const transactions = new Map([["sink", [id]]]);
                await store.save({ id, base, layers: [state.layer(id)], transactions });
                base = kept = id;
                if (!isCommitted) continue;
                await store.committing(id);
                committed = id;
              }
            } catch (error) {
              if (!(error instanceof FileSystemError)) throw error;
            }
            disk.onOperation = () => {};
            disk.crash(random);
          }
          const store = fileCheckpoints({ directory: "/ck", fileSystem: disk, maxLayers });
          const latest = await store.latest();
          expect(latest?.id ?? 0).toBeGreaterThanOrEqual(kept);
          expect(State.of(latest?.layers ?? []).contents).toEqual(
            states.get(latest?.id ?? 0) ?? [],
          );
          const names = await disk.list("/ck");
          expect(names.filter((name) => name.startsWith("checkpoint-")).length).toBeLessThanOrEqual(
            3,
          );
        },
      ),
      { numRuns: 150 },
    );
  });
});
