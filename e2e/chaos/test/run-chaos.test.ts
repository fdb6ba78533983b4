/** @module-tag long */
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { WORKLOADS } from "../src/arguments.ts";
import { ALL_FAULTS } from "../src/faults/all-faults.ts";
import type { Fault } from "../src/faults/fault.ts";
import { pause } from "../src/pause.ts";
import type { Watcher } from "../src/progress.ts";
import { isGood, reportOf } from "../src/report.ts";
import { runChaos } from "../src/run-chaos.ts";

/** At most, on a busy machine: runs end when enough was done. */
const MINUTES = 1;
const TIMEOUT_MS = 180_000;
const CLUSTER = { nodes: 3, consensus: "raft" } as const;
const COMMAND = {
  minutes: MINUTES,
  ...CLUSTER,
  workloads: ["kv", "lock"],
  faults: ["kill", "clock"],
  seed: 1,
} as const;

/** Counts client operations. `has(n)` resolves when `n` more have started. */
class Operations implements Watcher {
  readonly #awaited: { left: number; readonly resolve: () => void }[] = [];

  has(count: number): Promise<void> {
    return new Promise((resolve) => this.#awaited.push({ left: count, resolve }));
  }

  onOperation(): void {
    for (const each of this.#awaited) if (--each.left === 0) each.resolve();
  }

  onPhase(): void {}
  onFault(): void {}
}

/** Planted: all nodes at once lose what they promised to keep. */
const wipe: Fault = {
  unavailable: async () => undefined,
  inject: async ({ cluster: { nodes } }) => {
    await Promise.all(nodes.map((node) => node.takeDown()));
    await Promise.all(nodes.map(({ volume }) => rm(volume.directory, { recursive: true })));
    return async () => nodes.forEach((node) => node.goOn());
  },
};
const noClock: Fault = { ...wipe, unavailable: async () => "no clock here" };

describe("runChaos, with real processes", () => {
  let directory: string;
  let operations: Operations;
  let over: AbortController;

  /** Ends the run when the clients have done so much after the fault. */
  const last = (fault: Fault, count: number): Fault => ({
    ...fault,
    inject: async (context) => {
      // Whichever comes first: another round may have begun when the run ends.
      await Promise.race([operations.has(count), pause(TIMEOUT_MS, context.signal)]);
      if (context.signal.aborted) return async () => {};
      const heal = await fault.inject(context);
      return async () => {
        await heal();
        void operations.has(count).then(() => over.abort());
      };
    },
  });

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-chaos-test-"));
    operations = new Operations();
    over = new AbortController();
  });

  afterEach(async () => {
    await rm(directory, { recursive: true, force: true });
  });

  it(
    "killed nodes lose nothing that was acknowledged, nor who holds a lock, and each order is counted once; what cannot be done is named",
    async () => {
      const command = { ...COMMAND, workloads: WORKLOADS };
      const result = await runChaos(command, {
        watcher: operations,
        signal: over.signal,
        directory,
        faults: { ...ALL_FAULTS, kill: last(ALL_FAULTS.kill, 500), clock: noClock },
      });
      const report = reportOf(1, result);
      expect(report).toMatchObject({
        linearizable: true,
        lost: 0,
        duplicated: 0,
        unexpected: 0,
        watch: { violations: [] },
        leases: { violations: [] },
        lock: { linearizable: true, violations: [] },
        live: { isSame: true, violations: [] },
        crashes: [],
        skipped: { clock: "no clock here" },
      });
      expect(report.faults.kill).toBeGreaterThan(0);
      expect(report.acknowledged).toBeGreaterThan(0);
      expect(report.watch?.told).toBeGreaterThan(0);
      expect(report.leases?.granted).toBeGreaterThan(0);
      expect(report.lock?.writes).toBeGreaterThan(0);
      expect(report.live?.acknowledged).toBeGreaterThan(0);
      expect(report.live?.counted).toBeGreaterThanOrEqual(report.live!.acknowledged);
      expect(isGood(result)).toBe(true);
      expect(await readdir(directory)).toEqual([]);
    },
    TIMEOUT_MS,
  );

  it(
    "finds what a planted fault destroys: all nodes' data",
    async () => {
      // The clients end with it: an empty log gives the numbers of their sessions to others, whose answers they would get.
      const inject: Fault["inject"] = (context) => {
        over.abort();
        return wipe.inject(context);
      };
      const result = await runChaos(COMMAND, {
        watcher: operations,
        signal: over.signal,
        directory,
        faults: { ...ALL_FAULTS, kill: last({ ...wipe, inject }, 200), clock: noClock },
      });
      const report = reportOf(1, result);
      expect(report.lost).toBeGreaterThan(0);
      expect(isGood(result)).toBe(false);
    },
    TIMEOUT_MS,
  );

  it("stopped before the cluster serves, it leaves nothing behind", async () => {
    const signal = AbortSignal.abort(new Error("Ctrl-C"));
    await expect(
      runChaos({ ...COMMAND, faults: ["kill"] }, { watcher: operations, directory, signal }),
    ).rejects.toThrow("Ctrl-C");
    expect(await readdir(directory)).toEqual([]);
  });
});
