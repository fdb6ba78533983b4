/**
 * `pnpm test:drills package-tests/test/migration.drill` migrates 200,000 rooms on three nodes
 * while a client makes 100 calls per second. It prints the bytes written to the log, the longest
 * wait of a call, the longest block of the event loop and the peak memory, each for the worst
 * node.
 *
 * `QUORATE_ROOMS` sets another number of rooms.
 */
import { cpSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { freePort } from "@quorate/servers";
import { expect, onTestFinished, test } from "vitest";
import { startProcess } from "./two-releases.ts";

/** At least 100, the number of rooms that the client posts to. */
const ROOMS = Number(process.env["QUORATE_ROOMS"] ?? 200_000);
const ALL = [0, 1, 2];
const EVENTUALLY = { timeout: 300_000, interval: 100 };
const CALLS_PER_STEP = 100;

/** Three nodes of `programs/migration.mjs`, with their data in `scratch`, which is removed. */
async function createCluster(scratch: string) {
  onTestFinished(() => rmSync(scratch, { recursive: true, force: true }));
  const peers = await Promise.all(ALL.map(async () => `127.0.0.1:${await freePort()}`));
  const directoryOf = (at: number) => join(scratch, `node-${at}`);
  const nodes = [];
  const expectStatus = (at: number, status: object) =>
    expect.poll(() => nodes[at].call("inspect"), EVENTUALLY).toMatchObject(status);
  return {
    nodes,
    directoryOf,
    expectStatus,
    onAll: (name: string) => Promise.all(nodes.map((node) => node.call(name))),
    connect: (program: string) => startProcess(join(scratch, program), { nodes: peers }),
    start: async (at: number, program: string, version: number) => {
      const place = { peers, listen: peers[at], directory: directoryOf(at) };
      nodes[at] = await startProcess(join(scratch, program), { ...place, version });
      await expectStatus(at, { isCaughtUp: true });
    },
    /** Returns the costs of the process, including those of its stop. */
    stop: async (at: number) => {
      await nodes[at].call("stop");
      const costs = await nodes[at].call("takeCosts");
      await nodes[at].stop();
      return costs;
    },
  };
}

function expectEachCallOnce([state, ...others], { acknowledged }, rooms: number): void {
  expect(others.map(({ hash }) => hash)).toEqual([state.hash, state.hash]);
  expect(state).toMatchObject({ rooms, migratedRooms: rooms });
  const posts = new Set(state.posts);
  expect(state.posts.length - posts.size, "repeated calls").toBe(0);
  expect(
    acknowledged.filter((id) => !posts.has(id)),
    "lost calls",
  ).toEqual([]);
}

function largestFileBytes(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: "utf8" });
  return Math.max(...names.map((name) => statSync(join(directory, name)).size));
}

const megabytes = (bytes: number) => `${(bytes / 1e6).toFixed(1)} MB`;
const largest = (rows: Record<string, number>[], name: string) =>
  Math.max(...rows.map((row) => row[name]));

test(
  `a rolling migration of ${ROOMS} rooms under load copies the state once, and applies each call once`,
  { timeout: 1_200_000 },
  async () => {
    const program = "migration.mjs";
    const scratch = mkdtempSync(join(tmpdir(), "quorate-migration-"));
    const { nodes, directoryOf, expectStatus, onAll, connect, start, stop } =
      await createCluster(scratch);
    cpSync(join(import.meta.dirname, "programs", program), join(scratch, program));
    const modules = join(ROOT, "e2e/package-tests/node_modules");
    symlinkSync(modules, join(scratch, "node_modules"));

    await Promise.all(ALL.map((at) => start(at, program, 1)));
    await nodes[0].call("fill", ROOMS);
    // New processes, whose peak RSS does not include the filling.
    await Promise.all(ALL.map(stop));
    const snapshotBytes = largestFileBytes(join(directoryOf(0), "snapshots"));
    await Promise.all(ALL.map((at) => start(at, program, 1)));
    for (const at of ALL) await expectStatus(at, { isReady: true });
    const idle = await onAll("idleMemory");
    await onAll("takeCosts");

    const client = await connect(program);
    await client.call("awaitCalls", CALLS_PER_STEP);
    const leader = (await onAll("inspect")).findIndex(({ isLeader }) => isLeader);
    const startedMs = performance.now();
    const before = [];
    for (const at of [1, 2, 3].map((step) => (leader + step) % 3)) {
      before[at] = await stop(at);
      await start(at, program, 2);
    }
    for (const at of ALL) await expectStatus(at, { isReady: true, version: 2 });
    const durationMs = performance.now() - startedMs;
    await client.call("awaitCalls", CALLS_PER_STEP);
    const report = await client.call("finish");
    const after = await onAll("takeCosts");

    const costs = [...before, ...after];
    const logBytes = Math.max(...ALL.map((at) => before[at].logBytes + after[at].logBytes));
    const peak = (name: string) => {
      const [peakBytes, idleBytes] = [largest(costs, name), largest(idle, name)];
      const ratio = (peakBytes / idleBytes).toFixed(2);
      return `${megabytes(peakBytes)}, ${ratio} times the idle ${megabytes(idleBytes)}`;
    };
    console.table({
      snapshot: megabytes(snapshotBytes),
      deployment: `${Math.round(durationMs)} ms`,
      "written to a node's log": megabytes(logBytes),
      "acknowledged calls": report.acknowledged.length,
      "failed calls": report.failures.length,
      "longest pause": `${Math.round(report.longestPauseMs)} ms`,
      "longest wait of a call": `${Math.round(report.longestWaitMs)} ms`,
      "longest block of the event loop": `${Math.round(largest(costs, "blockMs"))} ms`,
      "longest block in CPU time": `${Math.round(largest(costs, "blockCpuMs"))} ms`,
      "peak RSS": peak("rssBytes"),
      "peak heap, with garbage": peak("heapBytes"),
    });
    const states = [];
    for (const node of nodes) states.push(await node.call("read"));
    expectEachCallOnce(states, report, ROOMS);
    // Whether calls time out depends on the machine. Nothing else may fail them.
    const isTimeout = (failure: string) => /^(unavailable|outcome-unknown):/.test(failure);
    expect(report.failures.filter((failure) => !isTimeout(failure))).toEqual([]);
    expect(logBytes).toBeLessThan(1.1 * snapshotBytes + 20e6);
  },
);
