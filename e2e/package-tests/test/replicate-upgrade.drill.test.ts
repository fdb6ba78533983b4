import { mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { freePort } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

const UNSUPPORTED_RELEASES = [
  { release: "0.1.0", commit: "2fda61ce" },
  { release: "0.2.0", commit: "1b2d04f5" },
];
const NAMES = ["n1", "n2", "n3"];

describe.each(["raft", "paxos"])(
  "%s: an upgrade from the previous release",
  { timeout: 240_000 },
  (algorithm) => {
    const SOON = { timeout: 30_000, interval: 100 };
    let scratch;
    beforeAll(async () => {
      scratch = await bundleBoth("upgrade-timers.mjs");
    });
    afterAll(() => rmSync(scratch, { recursive: true, force: true }));

    async function startOldCluster(common = {}) {
      const peers = await Promise.all(NAMES.map(async () => `127.0.0.1:${await freePort()}`));
      const data = mkdtempSync(join(scratch, "data-"));
      const launch = (release, options) =>
        startProcess(join(scratch, `${release}.mjs`), { algorithm, ...options });
      const nodes = [];
      let calls = 0;
      const start = async (at, release, options) => {
        const place = { peers, listen: peers[at], directory: join(data, NAMES[at]) };
        const code = {
          serveClients: true,
          hasReminders: true,
          hasBug: true,
          ...common,
          ...options,
        };
        nodes[at] = await launch(release, { ...place, ...code });
      };
      const stop = async (at) => {
        await nodes[at].call("stop");
        await nodes[at].stop();
      };
      const add = async (caller) => {
        expect(await caller.call("act", [["add"]])).toEqual([{ value: ++calls }]);
      };
      const addMany = async (caller) => {
        const results = await caller.call(
          "act",
          Array.from({ length: 400 }, () => ["add"]),
        );
        expect(results).toEqual(Array.from({ length: 400 }, () => ({ value: ++calls })));
      };
      const expectStatus = (at, status) =>
        expect.poll(() => nodes[at].call("inspect"), SOON).toMatchObject(status);
      const expectState = async (readers, rung) => {
        for (const reader of readers)
          await expect.poll(() => reader.call("read"), SOON).toEqual({ calls, rung });
      };
      await Promise.all(NAMES.map((_, at) => start(at, "old")));
      const client = await launch("old", { nodes: peers });
      await add(client);
      return { nodes, client, launch, peers, start, stop, add, addMany, expectStatus, expectState };
    }

    test("old and new nodes and clients serve each other, in a rolling update and its rollback", async () => {
      const { nodes, client, launch, peers, start, stop, add, addMany, expectStatus, expectState } =
        await startOldCluster();
      const clients = [client, await launch("new", { nodes: peers })];
      await client.call("act", [["remind", "tea", 0]]);
      await expectStatus(2, { failedTimers: 1 });
      for (const release of ["new", "old"]) {
        for (const at of nodes.keys()) {
          await stop(at);
          await start(at, release);
          await expectStatus(at, { isCaughtUp: true, failedTimers: 1, problems: [] });
          for (const caller of [...clients, ...nodes]) await add(caller);
          for (const caller of [...clients, ...nodes]) await addMany(caller);
        }
        await expectState([...clients, ...nodes], []);
      }
    });

    test("with backups, a feed starts on the first new node, and lasts through the update and the loss of all disks", async () => {
      const backups = { to: mkdtempSync(join(scratch, "backups-")) };
      const { nodes, client, launch, peers, start, stop, add, expectStatus, expectState } =
        await startOldCluster({ backups });
      const reader = await launch("new", { nodes: peers });
      let position;
      for (const at of nodes.keys()) {
        await stop(at);
        await start(at, "new");
        await expectStatus(at, { isCaughtUp: true, problems: [] });
        position ??= (await reader.call("changes", ["now", 1])).position;
        for (const caller of [client, ...nodes]) await add(caller);
      }
      const calls = Array.from({ length: 12 }, () => "action");
      expect(await reader.call("changes", [position, 12])).toMatchObject({ kinds: calls });
      for (const at of nodes.keys()) await expectStatus(at, { backupLagMs: 0, problems: [] });
      await Promise.all(nodes.map((node) => node.stop()));
      await Promise.all(
        NAMES.map((name, at) =>
          start(at, "new", { directory: join(backups.to, "..", `${algorithm}-${name}`) }),
        ),
      );
      await expectState(nodes, []);
      expect(await reader.call("changes", [position, 13])).toMatchObject({
        kinds: [...calls, "restored"],
      });
    });

    test("an idempotency key is refused until the last member is upgraded, and never ignored", async () => {
      const { nodes, client, launch, peers, start, stop, add, expectStatus } =
        await startOldCluster();
      const newClient = await launch("new", { nodes: peers });
      expect(await newClient.call("addWithKey", "k")).toMatchObject({ code: "unavailable" });
      const refusal = { code: "unavailable", message: expect.stringContaining("release 0.3.0") };
      for (const at of nodes.keys()) {
        await stop(at);
        if (at > 0) expect(await nodes[0].call("addWithKey", "k")).toEqual(refusal);
        await start(at, "new");
        await expectStatus(at, { isCaughtUp: true });
        if (at < 2) expect(await newClient.call("addWithKey", "k")).toEqual(refusal);
        for (const caller of [client, newClient]) await add(caller);
      }
      for (const caller of [newClient, ...nodes])
        expect(await caller.call("addWithKey", "k")).toBe(8);
    });

    test("after a full stop, the state, a failed timer and an old client continue", async () => {
      const { nodes, client, start, stop, add, expectStatus, expectState } =
        await startOldCluster();
      await client.call("act", [["remind", "tea", 0]]);
      await expectStatus(0, { failedTimers: 1 });
      await Promise.all(NAMES.map((_, at) => stop(at)));
      await Promise.all(NAMES.map((_, at) => start(at, "new", { hasBug: false })));
      await add(client);
      expect(await nodes[2].call("timers", ["rerun", "tea"])).toBe(true);
      await expectState([client, ...nodes], ["tea"]);
      for (const at of nodes.keys()) await expectStatus(at, { failedTimers: 0, problems: [] });
    });
  },
);

test.for(UNSUPPORTED_RELEASES)(
  "a node refuses members of $release by name, and their data opens after a full stop",
  { timeout: 240_000 },
  async ({ commit }) => {
    const SOON = { timeout: 60_000, interval: 100 };
    const scratch = await bundleBoth("upgrade-timers.mjs", commit);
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
