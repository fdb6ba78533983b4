import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ALL_KEYS, KvStateMachine } from "../src/index.ts";
import { arbitraryCommand } from "./arbitrary-command.ts";
import { query, run } from "./machine.ts";
import { NaiveStore } from "./naive-store.ts";

/**
 * Static validation errors, which the model does not check. refused-command.test.ts covers them.
 */
const BY_SHAPE: readonly string[] = ["duplicate-key", "value-provided", "lease-provided"];

describe("KvStateMachine", () => {
  it("matches a naive model of etcd's semantics in its results and its state", async () => {
    let compared = 0;
    await fc.assert(
      fc.property(fc.array(arbitraryCommand, { maxLength: 40, size: "medium" }), (commands) => {
        const machine = new KvStateMachine();
        const naive = new NaiveStore();
        for (const command of commands) {
          const result = run(machine, command);
          if (result.kind === "refused" && BY_SHAPE.includes(result.code)) continue;
          compared++;
          expect(result).toEqual(naive.command(command));
          expect(machine.revision).toBe(naive.revision);
        }
        const all = { kind: "range", ...ALL_KEYS } as const;
        expect(query(machine, all)).toEqual(
          naive.command({ kind: "range", key: "\0", rangeEnd: "\0" }),
        );
        expect(machine.size).toBe(naive.kvsAt(Infinity).length);
      }),
      { numRuns: 1_000 },
    );
    expect(compared).toBeGreaterThan(1_000);
  });
});
