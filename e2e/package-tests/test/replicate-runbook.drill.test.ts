import { cpSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { openBackup } from "@quorate/raft";
import { freePort } from "@quorate/servers";
import { expect, onTestFinished, test } from "vitest";
import { run } from "../src/command.ts";
import {
  blockOf,
  CERTIFICATES,
  createScratch,
  createSite,
  EVENTUALLY,
  startLoad,
  STATUS,
  TRANSFER,
} from "./runbook-site.ts";
import { startProcess } from "./two-releases.ts";

const ROOMS = Number(process.env["QUORATE_ROOMS"] ?? 200_000);

const GET = blockOf("runbook", "get tenants.acme");
const REMOVE = blockOf("runbook", "members remove");
const ISSUE = blockOf("runbook", "issue member");
const BACKUP = blockOf("runbook", "backup trial.backup");
const RESTORE = blockOf("runbook", "restore --at");

test.for(["raft", "paxos"])(
  "%s: the runbook replaces a node without a failed call, and recovers from the loss of all disks",
  { timeout: 600_000 },
  async (algorithm) => {
    const site = await createSite(algorithm);
    const { cwd, addresses, start, kill, loseDisks, type, follow, untilStatus } = site;
    const orders = async (flags = "") => (await site.tenant("acme", flags)).orders;
    await follow(CERTIFICATES);
    start(["db1", "db2", "db3"]);
    await untilStatus({ exitCode: 0 });
    const load = await startLoad(cwd, [addresses.get("db1")], ["acme", "acme", "acme"]);
    await load.progress();
    expect(await follow(GET)).toMatch(/^\[\s*("\w+",\s+){5}\.\.\. \d+ more\s*\]\n$/);
    expect(await type(`${STATUS} --cert web.crt --key web.key`)).toMatchObject({
      exitCode: 5,
    });

    await follow(TRANSFER);
    expect(await follow(STATUS)).toContain(`leader ${addresses.get("db3")}`);
    await kill("db3");
    await load.progress();
    await untilStatus({ exitCode: 1, stdout: expect.stringMatching(/voter +down/) });
    expect(await type(REMOVE, "n\n")).toMatchObject({ exitCode: 2 });
    await follow(REMOVE, "y\n");
    await follow(ISSUE);
    const members = ["db1", "db2", "db4"];
    start(["db4"], members);
    await untilStatus({ exitCode: 0, stdout: expect.stringContaining(addresses.get("db4")) });

    await loseDisks(["db2"]);
    start(["db2"], members);
    await load.progress();
    await untilStatus({ exitCode: 0, stdout: expect.stringContaining(addresses.get("db2")) });
    expect(load.failures).toEqual([]);

    await follow(BACKUP);
    await load.progress();
    const acknowledged = [...load.acknowledged];
    expect(await orders()).toEqual(expect.arrayContaining(acknowledged));
    await expect
      .poll(() => orders("--backup backups"), EVENTUALLY)
      .toEqual(expect.arrayContaining(acknowledged));
    await loseDisks(members);
    const backedUp = await orders("--backup backups");
    start(members);
    await untilStatus({ exitCode: 0 });
    await load.progress();
    await load.stop();
    const restored = await orders();
    expect(restored.slice(0, backedUp.length)).toEqual(backedUp);
    expect(restored).toEqual(expect.arrayContaining(load.acknowledged.slice(-30)));

    const { position } = await openBackup(join(cwd, "trial.backup"));
    await follow(RESTORE.replace(/\S+$/, position), "y\n");
    await untilStatus({ exitCode: 0 });
    expect(await orders()).toEqual(await orders("--backup trial.backup"));
  },
);

test(
  `the commands and scheduled backups on ${ROOMS} rooms cause no election and fail no call`,
  { timeout: 1_200_000 },
  async () => {
    const cwd = createScratch();
    const program = join(cwd, "migration.mjs");
    cpSync(join(import.meta.dirname, "programs/migration.mjs"), program);
    const startCluster = async (name: string, options: object) => {
      const peers = await Promise.all([0, 1, 2].map(async () => `127.0.0.1:${await freePort()}`));
      const nodes = await Promise.all(
        peers.map((listen, at) =>
          startProcess(program, {
            peers,
            listen,
            directory: join(cwd, `${name}-${at}`),
            version: 1,
            ...options,
          }),
        ),
      );
      const operate = async (line: string, exitCode = 0) => {
        const args = [
          join(ROOT, "packages/raft/bin/quorate-replicate.js"),
          "--json",
          "--nodes",
          peers[0],
          ...line.split(" "),
        ];
        const startedMs = performance.now();
        const result = await run(process.execPath, args, { cwd, timeoutMs: 300_000 });
        const tookMs = Math.round(performance.now() - startedMs);
        const { blockMs, blockCpuMs } = await nodes[0].call("takeCosts");
        rows[line] = { tookMs, blockMs: Math.round(blockMs), blockCpuMs: Math.round(blockCpuMs) };
        expect(result.exitCode, result.report).toBe(exitCode);
        return JSON.parse(result.stdout);
      };
      const untilHealthy = () => expect.poll(() => operate("status"), EVENTUALLY).toBeDefined();
      await untilHealthy();
      return { peers, nodes, operate, untilHealthy };
    };
    /** The time of each command, and the longest block of its node's event loop. */
    const rows: Record<string, object> = {};
    onTestFinished(() => console.table(rows));

    const { peers, nodes, operate, untilHealthy } = await startCluster("first", {
      backups: { to: join(cwd, "backups"), intervalMs: 20_000, keep: 2 },
    });
    await nodes[0].call("fill", ROOMS);
    await untilHealthy();
    await operate(`leader transfer ${peers[0]}`);
    await untilHealthy();
    const { term } = await operate("status");
    await nodes[0].call("takeCosts");
    const client = await startProcess(program, { nodes: peers });
    const last = `rooms.room-${ROOMS - 1}.members[0]`;
    expect(await operate("get")).toMatchObject({ isComplete: false });
    expect(await operate("get rooms --limit 100000")).toMatchObject({ isComplete: false });
    expect(await operate(`get ${last}`)).toMatchObject({ value: `user-${ROOMS - 1}` });
    expect(await operate("timers list")).toEqual({ total: 0, timers: [] });
    const { bytes } = await operate("backup rooms.backup");
    const newest = async () =>
      (await run("ls", ["backups"], { cwd, timeoutMs: 10_000 })).stdout
        .match(/\S+\.backup$/gm)
        ?.at(-1);
    const before = await newest();
    await expect.poll(newest, EVENTUALLY).not.toBe(before);
    const report = await client.call("finish");
    const { blockMs, blockCpuMs } = await nodes[0].call("takeCosts");
    rows["a scheduled backup"] = {
      blockMs: Math.round(blockMs),
      blockCpuMs: Math.round(blockCpuMs),
    };
    expect(await operate("status")).toMatchObject({ term, leader: peers[0] });
    expect(report.failures).toEqual([]);
    await Promise.all([client, ...nodes].map((each) => each.stop()));

    const second = await startCluster("second", {});
    const initial = await second.operate("status");
    await second.operate("restore rooms.backup --yes");
    await second.untilHealthy();
    expect(await second.operate(`get ${last}`)).toMatchObject({ value: `user-${ROOMS - 1}` });
    expect(await second.operate("status")).toMatchObject({ term: initial.term });
    console.log(`${bytes} bytes; the longest call took ${Math.round(report.longestWaitMs)} ms`);
  },
);
