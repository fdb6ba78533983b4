import { seededRandom } from "@quorate/runtime";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { Fleet } from "../src/core/fleet.ts";
import type { Chooser, KeyedChooser, Policy } from "../src/core/policy.ts";
import { createPolicy, type PolicyOptions } from "../src/core/policy-options.ts";

/** Drives a policy and its fleet the way the balancer does. */
export class PolicyHarness {
  readonly fleet = new Fleet();
  readonly policy: Policy;
  readonly chooser: Chooser;
  readonly keyed: KeyedChooser | undefined;
  slots: number[];

  constructor(options: PolicyOptions, weights: readonly number[], seed = 1) {
    this.policy = createPolicy(options, this.fleet, seededRandom(seed));
    this.chooser = this.policy.chooser();
    this.keyed = this.policy.keyedChooser?.();
    this.slots = weights.map((weight, at) => this.join(`e${at}`, weight));
    this.use(this.slots);
  }

  join(id: string, weight: number): number {
    const slot = this.fleet.add({ id, host: "127.0.0.1", port: 1, weight });
    this.policy.joined?.(slot, 0);
    return slot;
  }

  use(slots: readonly number[]): void {
    this.slots = [...slots];
    const candidates = { slots: Int32Array.from(slots), count: slots.length };
    this.chooser.update(candidates);
    this.keyed?.update(candidates);
  }

  pick(nowMs: number, hashKey?: string): number {
    const slot =
      this.keyed && hashKey !== undefined
        ? this.keyed.pick(hashKey)
        : this.chooser.pick(nowMs, undefined);
    this.fleet.begin(slot);
    this.policy.started?.(slot, nowMs);
    return slot;
  }

  finish(slot: number, nowMs: number, latencyMs: number, failed = false): void {
    this.fleet.end(slot);
    this.policy.finished?.(slot, nowMs, latencyMs, failed);
  }
}

/** The tests that every policy must pass. */
export function policyCompliance(options: PolicyOptions): void {
  describe(`policy ${options.kind}`, () => {
    it("picks only candidates, under any sequence of requests, failures and changes", async () => {
      const step = fc.oneof(
        fc.record({ kind: fc.constant("pick" as const), key: fc.string() }),
        fc.record({ kind: fc.constant("finish" as const), failed: fc.boolean(), at: fc.nat(50) }),
        fc.record({ kind: fc.constant("use" as const), keep: fc.array(fc.boolean()) }),
      );
      await fc.assert(
        fc.property(
          fc.array(fc.integer({ min: 1, max: 9 }), { minLength: 1, maxLength: 12 }),
          fc.array(step, { maxLength: 60 }),
          (weights, steps) => {
            const harness = new PolicyHarness(options, weights);
            const all = [...harness.slots];
            const open: number[] = [];
            for (const [at, next] of steps.entries()) {
              if (next.kind === "use") {
                const kept = all.filter((_, index) => next.keep[index] ?? true);
                harness.use(kept.length > 0 ? kept : all);
              } else if (next.kind === "finish") {
                const slot = open.splice(next.at % Math.max(1, open.length), 1)[0];
                if (slot !== undefined) harness.finish(slot, at, 1 + (next.at % 7), next.failed);
              } else {
                const slot = harness.pick(at, next.key);
                expect(harness.slots).toContain(slot);
                open.push(slot);
              }
            }
            expect(harness.fleet.totalInFlight).toBe(open.length);
          },
        ),
        { numRuns: 60 },
      );
    });

    it("reaches every endpoint when all are identical", () => {
      const harness = new PolicyHarness(options, [1, 1, 1, 1, 1]);
      const picked = new Set<number>();
      for (let request = 0; request < 500; request++) {
        const slots = [0, 1, 2].map((at) => harness.pick(request, `key ${request} ${at}`));
        for (const slot of slots) {
          picked.add(slot);
          harness.finish(slot, request + 5, 5);
        }
      }
      expect(picked.size).toBe(5);
    });

    it("makes the same picks for the same seed", () => {
      const run = (): readonly number[] => {
        const harness = new PolicyHarness(options, [3, 1, 2, 1], 42);
        return Array.from({ length: 200 }, (_, at) => {
          const slot = harness.pick(at, `key ${at}`);
          if (at % 3 !== 0) harness.finish(slot, at + 0.5, 0.5 + slot);
          return slot;
        });
      };
      expect(run()).toEqual(run());
    });

    it("a cancelled request yields no latency sample and is no longer in flight", () => {
      const harness = new PolicyHarness(options, [1, 1]);
      for (let at = 0; at < 20; at++) harness.finish(harness.pick(at), at, -1);
      expect(harness.fleet.totalInFlight).toBe(0);
      expect(harness.policy.expectedMs?.(0, 20)).toBeUndefined();
    });
  });
}
