/** The machines of the runbook of `replicate()`, which run the manual's programs and commands. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ROOT } from "@quorate/packaging/workspace";
import { connect, withIdempotencyKey } from "@quorate/raft";
import { freePort } from "@quorate/servers";
import { expect, onTestFinished } from "vitest";
import { run } from "../src/command.ts";

export const EVENTUALLY = { timeout: 120_000, interval: 200 };

/** The first code block of the page `replication-NAME.md` that contains `text`. */
export function blockOf(name: string, text: string): string {
  const page = readFileSync(join(ROOT, `docs/reference/replication-${name}.md`), "utf8");
  const blocks = Array.from(page.matchAll(/```.+\n([^]*?)```/g), ([, block]) => block);
  const found = blocks.find((block) => block.includes(text));
  if (!found) throw new Error(`replication-${name}.md has no block with ${text}`);
  return found.trim();
}

export const CERTIFICATES = blockOf("certificates", "issue()");
export const PROGRAM = blockOf("production", "await replicate(");
export const STATUS = blockOf("runbook", "quorate-replicate status");
export const TRANSFER = blockOf("runbook", "leader transfer");
const SHELL = blockOf("runbook", "export QUORATE_REPLICATE_NODES");

/** A directory from which programs can import the packages. */
export function createScratch(): string {
  const scratch = mkdtempSync(join(tmpdir(), "quorate-runbook-"));
  symlinkSync(join(ROOT, "e2e/package-tests/node_modules"), join(scratch, "node_modules"));
  onTestFinished(() => rmSync(scratch, { recursive: true, force: true }));
  return scratch;
}

/** The machines `db1` to `db4`, as processes on loopback. */
export async function createSite(algorithm: string) {
  const cwd = createScratch();
  const addresses = new Map<string, string>();
  for (const name of ["db1", "db2", "db3", "db4"])
    addresses.set(name, `127.0.0.1:${await freePort()}`);
  const running = new Map<string, { child: ChildProcess; exited: Promise<unknown[]> }>();
  const launch = (name: string, program: string, variables: object) => {
    const code = program.replace("quorate/raft", `quorate/${algorithm}`);
    writeFileSync(join(cwd, `${name}.mts`), code.replaceAll("0.0.0.0", "127.0.0.1"));
    const child = spawn(process.execPath, ["--no-warnings", `${name}.mts`], {
      cwd,
      env: { ...process.env, ...variables },
      stdio: ["ignore", "inherit", "inherit"],
    });
    running.set(name, { child, exited: once(child, "exit") });
  };
  /** Resolves to the exit code. */
  const end = async (name: string, signal: NodeJS.Signals) => {
    const { child, exited } = running.get(name);
    running.delete(name);
    child.kill(signal);
    return (await exited)[0];
  };
  const kill = (name: string) => end(name, "SIGKILL");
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
  const follow = async (block: string, answer?: string) => {
    const { exitCode, report, stdout } = await type(block, answer);
    expect(exitCode, report).toBe(0);
    return stdout;
  };
  return {
    cwd,
    addresses,
    launch,
    kill,
    stop: (name: string) => end(name, "SIGTERM"),
    type,
    follow,
    start: (names: string[], peers = names, program = PROGRAM) => {
      for (const name of names) {
        launch(name, program, {
          DATA: `${name}-data`,
          LISTEN: addresses.get(name),
          ADVERTISE: addresses.get(name),
          PEERS: peers.map((peer) => addresses.get(peer)).join(),
          PORT: "0",
          BACKUPS: "backups",
          BUILD: undefined,
          QUORATE_REPLICATE_CA: "ca.crt",
          QUORATE_REPLICATE_CERT: `${name}.crt`,
          QUORATE_REPLICATE_KEY: `${name}.key`,
        });
      }
    },
    loseDisks: async (names: string[]) => {
      await Promise.all(names.map(kill));
      for (const name of names) rmSync(join(cwd, `${name}-data`), { recursive: true });
    },
    untilStatus: (expected: object) =>
      expect.poll(() => type(STATUS), EVENTUALLY).toMatchObject(expected),
    /** A tenant's part of the state, in which no order may appear twice. */
    tenant: async (name: string, flags = ""): Promise<{ cents: number; orders: string[] }> => {
      const { value, isComplete } = JSON.parse(
        await follow(`npx quorate-replicate get tenants.${name} --limit 100000 --json ${flags}`),
      );
      expect([isComplete, new Set(value.orders).size]).toEqual([true, value.orders.length]);
      return value;
    },
  };
}

/** A web server that places orders of one cent until it is stopped, in a loop for each of `tenants`. */
export async function startLoad(cwd: string, nodes: string[], tenants: string[]) {
  const [ca, cert, key] = ["ca.crt", "web.crt", "web.key"].map((file) =>
    readFileSync(join(cwd, file)),
  );
  const client = await connect({ nodes, tls: { ca, cert, key }, timeoutMs: 30_000 });
  const load = { acknowledged: [] as string[], failures: [] as unknown[], isRunning: true };
  const placing = tenants.map(async (tenant, loop) => {
    for (let count = 0; load.isRunning; count++) {
      const id = `${tenant}_${loop}_${count}`;
      await withIdempotencyKey(client, id)
        .actions.place(tenant, id, 1)
        .then(
          () => load.acknowledged.push(id),
          (error) => load.failures.push(error),
        );
      await sleep(20);
    }
  });
  const stop = async () => {
    load.isRunning = false;
    await Promise.all(placing);
    await client.stop();
  };
  onTestFinished(stop);
  const progress = () =>
    expect
      .poll(() => load.acknowledged.length, EVENTUALLY)
      .toBeGreaterThan(load.acknowledged.length + 30);
  return Object.assign(load, { stop, progress });
}
