import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Command, KvStateMachine } from "../src/index.ts";
import { arbitraryCommand } from "./arbitrary-command.ts";
import { query, run } from "./machine.ts";
import { NaiveStore, type Version } from "./naive-store.ts";

const all = { kind: "range", key: "\0", rangeEnd: "\0" } as const;

/** The versions that must survive the compaction. No result can contain the others. */
function kept({ versions, compactRevision }: NaiveStore): Version[] {
  return versions.filter((each, index) => {
    if (each.modRevision >= compactRevision) return true;
    const isReplaced = versions
      .slice(index + 1)
      .some(({ key, modRevision }) => key === each.key && modRevision < compactRevision);
    return !isReplaced && each.version > 0;
  });
}

/** Applies the same commands to the store and the model, skipping statically invalid ones. */
function both(commands: readonly Command<string>[]): {
  readonly machine: KvStateMachine;
  readonly naive: NaiveStore;
} {
  const machine = new KvStateMachine();
  const naive = new NaiveStore();
  for (const command of commands) {
    if (run(machine, command).kind !== "refused") naive.command(command);
  }
  return { machine, naive };
}

describe("history", () => {
  it("compaction removes exactly the versions that no read can return", async () => {
    await fc.assert(
      fc.property(fc.array(arbitraryCommand, { maxLength: 40, size: "medium" }), (commands) => {
        const { machine, naive } = both(commands);
        const bytes = kept(naive).map(({ key, value }) => 64 + key.length + value.length);
        expect(machine.bytes).toBe(bytes.reduce((sum, each) => sum + each, 0));
      }),
      { numRuns: 500 },
    );
  });

  it("a restored snapshot has the same history, leases and hash, and the same later results", async () => {
    const commands = fc.array(arbitraryCommand, { maxLength: 30, size: "medium" });
    await fc.assert(
      fc.property(commands, commands, async (before, after) => {
        const { machine } = both(before);
        const copy = new KvStateMachine();
        await copy.restore(machine.snapshot());
        for (const command of after) {
          expect(run(copy, command)).toEqual(run(machine, command));
          expect(copy.hash()).toBe(machine.hash());
        }
        for (let revision = 1; revision <= machine.revision; revision++) {
          expect(query(copy, { ...all, revision })).toEqual(query(machine, { ...all, revision }));
        }
        expect(copy.leases()).toEqual(machine.leases());
        for (const { id } of machine.leases()) expect(copy.lease(id)).toEqual(machine.lease(id));
        expect(copy.bytes).toBe(machine.bytes);
      }),
      { numRuns: 200 },
    );
  });
});
