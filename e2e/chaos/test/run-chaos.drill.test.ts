import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { WORKLOADS } from "../src/arguments.ts";
import { ALL_FAULTS } from "../src/faults/all-faults.ts";
import type { Fault } from "../src/faults/fault.ts";
import { pause } from "../src/pause.ts";
import type { ProgressListener } from "../src/progress.ts";
import { isValid, buildReport } from "../src/report.ts";
import { runChaos } from "../src/run-chaos.ts";

/** Upper limit for a busy machine. Runs normally stop after enough operations. */
const MINUTES = 1;
const TIMEOUT_MS = 180_000;
const CLUSTER = { nodes: 3, consensus: "raft", engine: "memory" } as const;
const COMMAND = {
  minutes: MINUTES,
  ...CLUSTER,
  workloads: ["kv", "lock"],
  faults: ["kill", "clock"],
  seed: 1,
} as const;

/** Counts client operations. `waitFor(n)` resolves when `n` more have started. */
class OperationCounter implements ProgressListener {
  readonly #waiters: { left: number; readonly resolve: () => void }[] = [];

  waitFor(count: number): Promise<void> {
    return new Promise((resolve) => this.#waiters.push({ left: count, resolve }));
  }

  onOperation(): void {
    for (const each of this.#waiters) if (--each.left === 0) each.resolve();
  }

  onPhase(): void {}
  onFault(): void {}
}

/** Deliberately violates durability by deleting the data of all nodes. */
const wipe: Fault = {
  unavailable: async () => undefined,
  inject: async ({ cluster: { nodes } }) => {
    await Promise.all(nodes.map((node) => node.takeDown()));
    await Promise.all(nodes.map(({ volume }) => rm(volume.directory, { recursive: true })));
    return async () => nodes.forEach((node) => node.bringUp());
  },
};
const noClock: Fault = { ...wipe, unavailable: async () => "no clock here" };

describe("runChaos, with real processes", () => {
  let directory: string;
  let operations: OperationCounter;
  let controller: AbortController;

  /** Injects the fault after `count` operations, and stops the run `count` after healing. */
  const stopAfter = (fault: Fault, count: number): Fault => ({
    ...fault,
    inject: async (context) => {
      // Also stop waiting on abort: another round may have started when the run ends.
      await Promise.race([operations.waitFor(count), pause(TIMEOUT_MS, context.signal)]);
      if (context.signal.aborted) return async () => {};
      const heal = await fault.inject(context);
      return async () => {
        await heal();
        void operations.waitFor(count).then(() => controller.abort());
      };
    },
  });

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-chaos-test-"));
    operations = new OperationCounter();
    controller = new AbortController();
  });

  afterEach(async () => {
    await rm(directory, { recursive: true, force: true });
  });

  it(
    "preserves acknowledged writes, locks and exactly-once counts across kills, and reports skipped faults",
    async () => {
      const command = { ...COMMAND, workloads: WORKLOADS };
      const result = await runChaos(command, {
        listener: operations,
        signal: controller.signal,
        directory,
        faults: { ...ALL_FAULTS, kill: stopAfter(ALL_FAULTS.kill, 500), clock: noClock },
      });
      const report = buildReport(1, result);
      expect(report).toMatchObject({
        linearizable: true,
        lost: 0,
        duplicated: 0,
        unexpected: 0,
        watch: { violations: [] },
        leases: { violations: [] },
        lock: { linearizable: true, violations: [] },
        live: { isSame: true, violations: [] },
        http: { linearizable: true, violations: [] },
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
      expect(report.http?.reads).toBeGreaterThan(0);
      expect(isValid(result)).toBe(true);
      expect(await readdir(directory)).toEqual([]);
    },
    TIMEOUT_MS,
  );

  it(
    "detects lost writes when the data of all nodes is wiped",
    async () => {
      // Stop the clients too: an empty log reuses their session IDs, so they would receive other
      // clients' responses.
      const inject: Fault["inject"] = (context) => {
        controller.abort();
        return wipe.inject(context);
      };
      const result = await runChaos(COMMAND, {
        listener: operations,
        signal: controller.signal,
        directory,
        faults: { ...ALL_FAULTS, kill: stopAfter({ ...wipe, inject }, 200), clock: noClock },
      });
      const report = buildReport(1, result);
      expect(report.lost).toBeGreaterThan(0);
      expect(isValid(result)).toBe(false);
    },
    TIMEOUT_MS,
  );

  it("cleans up when aborted before the cluster is ready", async () => {
    const signal = AbortSignal.abort(new Error("Ctrl-C"));
    await expect(
      runChaos({ ...COMMAND, faults: ["kill"] }, { listener: operations, directory, signal }),
    ).rejects.toThrow("Ctrl-C");
    expect(await readdir(directory)).toEqual([]);
  });
});
