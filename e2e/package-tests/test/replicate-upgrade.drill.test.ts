import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { freePort } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

/** The commit of release 0.1.0. */
const UNSUPPORTED_RELEASE = "2fda61ce";
const NAMES = ["n1", "n2", "n3"];

describe("a rolling upgrade of replicate() from the previous release", () => {
  let scratch;
  beforeAll(async () => {
    scratch = await bundleBoth("upgrade-replica.mjs");
  });
  afterAll(() => rmSync(scratch, { recursive: true, force: true }));

  test.each(["raft", "paxos"])(
    "%s: no call fails under load, and no node reports a divergence under either kind of leader",
    { timeout: 240_000 },
    async (algorithm) => {
      const peers = await Promise.all(NAMES.map(async () => `127.0.0.1:${await freePort()}`));
      const start = (version, at) => {
        const directory = join(scratch, algorithm, NAMES[at]);
        return startProcess(join(scratch, `${version}.mjs`), {
          algorithm,
          peers,
          listen: peers[at],
          directory,
        });
      };
      const nodes = await Promise.all(NAMES.map((_, at) => start("old", at)));
      const onAll = (name, argument) => Promise.all(nodes.map((node) => node.call(name, argument)));
      const reports = [];
      await onAll("awaitCalls", 100);
      const leader = Math.max(0, (await onAll("isLeader")).indexOf(true));
      // The leader first restarts with the old release, and so follows an upgraded node.
      for (const [step, version] of [
        [1, "new"],
        [2, "new"],
        [0, "old"],
        [0, "new"],
      ]) {
        const at = (leader + step) % 3;
        reports.push(await nodes[at].call("finish"));
        await nodes[at].call("stop");
        await nodes[at].stop();
        nodes[at] = await start(version, at);
        await onAll("awaitCalls", 100);
      }
      reports.push(...(await onAll("finish")));
      expect(reports.flatMap(({ problems }) => problems)).toEqual([]);
      const [state, ...others] = await onAll("read");
      expect(others).toEqual([state, state]);
      expect(state.calls).toBe(reports.reduce((sum, { acknowledged }) => sum + acknowledged, 0));
    },
  );
});

describe.each(["raft", "paxos"])(
  "%s: an upgrade from the previous release",
  { timeout: 240_000 },
  (algorithm) => {
    const SOON = { timeout: 30_000, interval: 100 };
    // A node rests 50 times as long as its last snapshot took, which can be seconds on a busy disk.
    const AFTER_REST = { ...SOON, timeout: 180_000 };
    let scratch;
    beforeAll(async () => {
      scratch = await bundleBoth("upgrade-timers.mjs");
    });
    afterAll(() => rmSync(scratch, { recursive: true, force: true }));

    async function startOldCluster() {
      const peers = await Promise.all(NAMES.map(async () => `127.0.0.1:${await freePort()}`));
      const data = mkdtempSync(join(scratch, "data-"));
      const nodes = [];
      let calls = 0;
      const inspect = (at) => nodes[at].call("inspect");
      const start = async (at, release, options = {}) => {
        const place = { peers, listen: peers[at], directory: join(data, NAMES[at]) };
        nodes[at] = await startProcess(join(scratch, `${release}.mjs`), {
          algorithm,
          ...place,
          ...options,
        });
      };
      const stop = async (at) => {
        expect(await inspect(at)).toMatchObject({ isAlive: true, problems: [] });
        await nodes[at].call("stop");
        await nodes[at].stop();
      };
      const add = async (caller) => {
        expect(await caller.call("act", [["add"]])).toEqual([{ value: ++calls }]);
      };
      await Promise.all(NAMES.map((_, at) => start(at, "old")));
      await add(nodes[0]);
      return {
        nodes,
        inspect,
        add,
        connect: () => startProcess(join(scratch, "new.mjs"), { algorithm, nodes: peers }),
        restart: async (at, release, options) => {
          await stop(at);
          await start(at, release, options);
          await expect.poll(() => inspect(at), SOON).toMatchObject({ isCaughtUp: true });
        },
        /** While the node is down, the others drop the entries that it is missing. */
        restartFromSnapshot: async (at, release, options) => {
          await stop(at);
          const others = [0, 1, 2].filter((other) => other !== at);
          for (let call = 0; call < 10; call++) await add(nodes[others[0]]);
          const { appliedIndex } = await inspect(others[0]);
          for (const other of others) {
            await expect
              .poll(async () => (await inspect(other)).snapshotIndex, AFTER_REST)
              .toBeGreaterThanOrEqual(appliedIndex);
          }
          await start(at, release, options);
          const progress = async () => {
            const status = await inspect(at);
            expect(status.problems).toEqual([]);
            return status.snapshotsReceived > 0 && status.appliedIndex >= appliedIndex;
          };
          await expect.poll(progress, SOON).toBe(true);
        },
        expectState: async (readers, rung) => {
          for (const reader of readers) {
            await expect.poll(() => reader.call("read"), SOON).toEqual({ calls, rung });
          }
        },
      };
    }

    test("snapshots travel both ways, one serving node is enough for a client, and timers follow", async () => {
      const { nodes, inspect, add, connect, restart, restartFromSnapshot, expectState } =
        await startOldCluster();
      await restartFromSnapshot(0, "new", { serveClients: true });
      const client = await connect();
      await add(client);
      await expectState([client, ...nodes], []);

      await restart(1, "new", { serveClients: true });
      await restartFromSnapshot(2, "old");
      await add(client);
      await expectState([client, ...nodes], []);

      await restart(2, "new", { serveClients: true });
      for (const at of nodes.keys())
        await restart(at, "new", { serveClients: true, hasReminders: true });
      expect(await client.call("act", [["remind", "tea", 100]])).toEqual([{ value: undefined }]);
      await expectState([client, ...nodes], ["tea"]);
      for (const at of nodes.keys()) expect(await inspect(at)).toMatchObject({ problems: [] });
    });
  },
);

test(
  "nodes and clients of the previous release work through failed timers and a version without migrate",
  { timeout: 240_000 },
  async () => {
    const SOON = { timeout: 30_000, interval: 100 };
    const scratch = await bundleBoth("upgrade-timers.mjs");
    onTestFinished(() => rmSync(scratch, { recursive: true, force: true }));
    const peers = await Promise.all(NAMES.map(async () => `127.0.0.1:${await freePort()}`));
    const launch = (release, options) =>
      startProcess(join(scratch, `${release}.mjs`), { algorithm: "raft", ...options });
    const nodes = [];
    const expectStatus = (at, status) =>
      expect.poll(() => nodes[at].call("inspect"), SOON).toMatchObject({ problems: [], ...status });
    const start = async (at, release, options) => {
      if (nodes[at]) {
        await expectStatus(at, { isAlive: true });
        await nodes[at].call("stop");
        await nodes[at].stop();
      }
      const place = { peers, listen: peers[at], directory: join(scratch, NAMES[at]) };
      nodes[at] = await launch(release, {
        ...place,
        serveClients: true,
        hasReminders: true,
        ...options,
      });
      await expectStatus(at, { isCaughtUp: true });
    };
    await Promise.all(NAMES.map((_, at) => start(at, "old", { hasBug: true })));
    const client = await launch("old", { nodes: peers });
    await start(0, "new", { hasBug: true });
    await client.call("act", [
      ["remind", "tea", 0],
      ["remind", "egg", 0],
    ]);
    await expectStatus(0, { failedTimers: 2 });
    expect(await nodes[0].call("timers", ["discard", "egg"])).toBe(true);
    await start(2, "old", { hasBug: true });

    const fixed = { version: 2, keepsState: true };
    for (const at of [0, 1]) await start(at, "new", fixed);
    await expectStatus(2, { version: 2 });
    expect(await client.call("act", [["add"]])).toEqual([{ value: 1 }]);
    await start(2, "new", fixed);
    expect(await nodes[2].call("timers", ["rerun", "tea"])).toBe(true);
    for (const reader of [client, ...nodes])
      await expect.poll(() => reader.call("read"), SOON).toEqual({ calls: 1, rung: ["tea"] });
    for (const at of nodes.keys()) await expectStatus(at, { failedTimers: 0 });
  },
);

test(
  "a node refuses members of 0.1.0 by name, and their data opens after a full stop",
  { timeout: 240_000 },
  async () => {
    const SOON = { timeout: 60_000, interval: 100 };
    const scratch = await bundleBoth("upgrade-timers.mjs", UNSUPPORTED_RELEASE);
    onTestFinished(() => rmSync(scratch, { recursive: true, force: true }));
    const peers = await Promise.all(NAMES.map(async () => `127.0.0.1:${await freePort()}`));
    const start = (release, at) =>
      startProcess(join(scratch, `${release}.mjs`), {
        algorithm: "raft",
        peers,
        listen: peers[at],
        directory: join(scratch, NAMES[at]),
      });
    const stop = async (node) => {
      await node.call("stop");
      await node.stop();
    };
    const [first, ...others] = await Promise.all(NAMES.map((_, at) => start("old", at)));
    expect(await first.call("act", [["add"]])).toEqual([{ value: 1 }]);

    await stop(first);
    const upgraded = await start("new", 0);
    await expect
      .poll(async () => (await upgraded.call("explain")).join("\n"), SOON)
      .toContain(unsupportedRelease(peers[1]));
    expect(await others[0].call("act", [["add"]])).toEqual([{ value: 2 }]);

    await Promise.all(others.map(stop));
    const restarted = await Promise.all([1, 2].map((at) => start("new", at)));
    for (const node of [upgraded, ...restarted]) {
      await expect.poll(() => node.call("inspect"), SOON).toMatchObject({ isReady: true });
      expect(await node.call("read")).toEqual({ calls: 2, rung: [] });
    }
  },
);
