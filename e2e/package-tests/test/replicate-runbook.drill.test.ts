import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  cpSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ROOT } from "@quorate/packaging/workspace";
import { connect } from "@quorate/raft";
import { freePort } from "@quorate/servers";
import { expect, onTestFinished, test } from "vitest";
import { run } from "../src/command.ts";
import { startProcess } from "./two-releases.ts";

const ROOMS = Number(process.env["QUORATE_ROOMS"] ?? 200_000);
const EVENTUALLY = { timeout: 120_000, interval: 200 };

const blocksOf = (page: string): string[] =>
  Array.from(
    readFileSync(join(ROOT, "docs", page), "utf8").matchAll(/```.+\n([^]*?)```/g),
    ([, text]) => text,
  );
const [CERTIFICATES] = blocksOf("reference/replication-certificates.md");
const [PROGRAM, SHELL, STATUS, GET, TRANSFER, REMOVE, ISSUE, BACKUP, RESTORE] = blocksOf(
  "reference/replication-runbook.md",
);

/** A directory from which programs can import the packages. */
function createScratch(): string {
  const scratch = mkdtempSync(join(tmpdir(), "quorate-runbook-"));
  symlinkSync(join(ROOT, "e2e/package-tests/node_modules"), join(scratch, "node_modules"));
  onTestFinished(() => rmSync(scratch, { recursive: true, force: true }));
  return scratch;
}

/** The runbook's machines, as processes on loopback. Backups are taken every second. */
async function createSite(algorithm: string) {
  const cwd = createScratch();
  const addresses = new Map<string, string>();
  for (const name of ["db1", "db2", "db3", "db4"])
    addresses.set(name, `127.0.0.1:${await freePort()}`);
  writeFileSync(
    join(cwd, "node.mts"),
    PROGRAM.replace("quorate/raft", `quorate/${algorithm}`).replace("300_000", "1_000"),
  );
  const running = new Map();
  const kill = async (name: string) => {
    const { child, exited } = running.get(name);
    running.delete(name);
    child.kill("SIGKILL");
    await exited;
  };
  onTestFinished(async () => void (await Promise.all([...running.keys()].map(kill))));
  const command = join(ROOT, `packages/${algorithm}/bin/quorate-replicate.js`);
  /** Runs a block of the manual on a terminal, where the operator answers any question. */
  const type = async (block: string, answer = "") => {
    const issue = /^issue\(\)[^]*?^}/m.exec(CERTIFICATES)[0];
    const script = [`npx() { shift; node ${command} "$@"; }`, SHELL, issue, block]
      .join("\n")
      .replaceAll(/(db\d)\.internal:7000/g, (_, name) => addresses.get(name))
      .replaceAll(/DNS:db\d\.internal/g, "IP:127.0.0.1");
    writeFileSync(join(cwd, "block.sh"), script);
    const options = { cwd, timeoutMs: EVENTUALLY.timeout, input: answer };
    return answer
      ? run("script", ["-qec", "bash -e block.sh", "/dev/null"], options)
      : run("bash", ["-e", "block.sh"], options);
  };
  return {
    cwd,
    addresses,
    kill,
    type,
    follow: async (block: string, answer?: string) => {
      const { exitCode, report, stdout } = await type(block, answer);
      expect(exitCode, report).toBe(0);
      return stdout;
    },
    start: (names: string[], peers = names, variables = {}) => {
      const PEERS = peers.map((name) => addresses.get(name)).join();
      for (const NAME of names) {
        const env = {
          ...process.env,
          NAME,
          ADDRESS: addresses.get(NAME),
          PEERS,
          BACKUPS: "backups",
          ...variables,
        };
        const child = spawn(process.execPath, ["--no-warnings", "node.mts"], {
          cwd,
          env,
          stdio: ["ignore", "inherit", "inherit"],
        });
        running.set(NAME, { child, exited: once(child, "exit") });
      }
    },
    untilStatus: (expected: object) =>
      expect.poll(() => type(STATUS), EVENTUALLY).toMatchObject(expected),
  };
}

/** A web server that posts until it is stopped. */
async function startLoad(cwd: string, nodes: string[]) {
  const [ca, cert, key] = ["ca.crt", "web.crt", "web.key"].map((file) =>
    readFileSync(join(cwd, file)),
  );
  const client = await connect({ nodes, tls: { ca, cert, key }, timeoutMs: 30_000 });
  const load = { acknowledged: [] as string[], failures: [] as unknown[], isRunning: true };
  const posting = ["a", "b", "c"].map(async (user) => {
    for (let count = 0; load.isRunning; count++) {
      await client.actions.post("lobby", user + count).then(
        () => load.acknowledged.push(user + count),
        (error) => load.failures.push(error),
      );
      await sleep(20);
    }
  });
  const stop = async () => {
    load.isRunning = false;
    await Promise.all(posting);
    await client.stop();
  };
  onTestFinished(stop);
  const progress = () =>
    expect
      .poll(() => load.acknowledged.length, EVENTUALLY)
      .toBeGreaterThan(load.acknowledged.length + 30);
  return Object.assign(load, { stop, progress });
}

test.for(["raft", "paxos"])(
  "%s: the runbook replaces a node without a failed call, and recovers from the loss of all disks",
  { timeout: 600_000 },
  async (algorithm) => {
    const { cwd, addresses, start, kill, type, follow, untilStatus } = await createSite(algorithm);
    const posts = async (flags = "") => {
      const { value, isComplete } = JSON.parse(
        await follow(`npx quorate-replicate get rooms.lobby --limit 100000 --json ${flags}`),
      );
      expect([isComplete, new Set(value).size]).toEqual([true, value.length]);
      return value;
    };
    await follow(CERTIFICATES);
    start(["db1", "db2", "db3"]);
    await untilStatus({ exitCode: 0 });
    const load = await startLoad(cwd, [addresses.get("db1")]);
    await load.progress();
    expect(await follow(GET)).toMatch(/^\[("\w+", ){5}\.\.\. \d+ more\]\n$/);
    expect(await type(`${STATUS.trim()} --cert web.crt --key web.key`)).toMatchObject({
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

    await kill("db2");
    rmSync(join(cwd, "db2-data"), { recursive: true });
    start(["db2"], members);
    await load.progress();
    await untilStatus({ exitCode: 0, stdout: expect.stringContaining(addresses.get("db2")) });
    expect(load.failures).toEqual([]);

    await follow(BACKUP);
    const acknowledged = [...load.acknowledged];
    expect(await posts()).toEqual(expect.arrayContaining(acknowledged));
    const newest = '--backup "$(ls backups/*.backup | tail -n 1)"';
    await expect
      .poll(() => posts(newest), EVENTUALLY)
      .toEqual(expect.arrayContaining(acknowledged));
    await Promise.all(members.map(kill));
    for (const name of members) rmSync(join(cwd, `${name}-data`), { recursive: true });
    const backedUp = await posts(newest);
    start(members);
    await untilStatus({ exitCode: 0 });
    await load.progress();
    await load.stop();
    // A call that was in flight at the loss may be in the backup and be repeated.
    const { value } = JSON.parse(
      await follow("npx quorate-replicate get rooms.lobby --limit 100000 --json"),
    );
    expect(value.slice(0, backedUp.length)).toEqual(backedUp);
    expect(value).toEqual(expect.arrayContaining(load.acknowledged.slice(-30)));

    await Promise.all(members.map(kill));
    for (const name of members.map((each) => `${each}-data`))
      renameSync(join(cwd, name), join(cwd, `${name}-aside`));
    const [, variable, file] = /^export (\w+)=(\S+)/.exec(RESTORE);
    start(members, members, { [variable]: file });
    await untilStatus({ exitCode: 0 });
    expect(await posts()).toEqual(await posts("--backup before-change.backup"));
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
