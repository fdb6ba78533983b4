import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { hasProgram } from "@quorate/servers";
import { closeNetwork, Host, openNetwork } from "@quorate/servers/namespaces";
import { transformSync } from "esbuild";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { run } from "../src/command.ts";
import { blockOf, CERTIFICATES, PROGRAM } from "./runbook-site.ts";

const KUBERNETES = blockOf("kubernetes", "kind: StatefulSet");
const COMPOSE = blockOf("kubernetes", "services:");
const ALERTS = blockOf("monitoring", "alert:");
const COMMAND = join(ROOT, "packages/raft/bin/quorate-replicate.js");
const WAIT = { timeout: 60_000, interval: 100 };

/** Inside this package, so that the program's imports resolve. */
const sources = mkdtempSync(join(import.meta.dirname, "../node_modules/.deploy-"));
afterAll(() => rmSync(sources, { recursive: true }));

it.for([
  ["kubernetes-validate", "--strict orders.yaml", KUBERNETES],
  ["docker-compose", "--project-name orders --file compose.yaml config", COMPOSE],
  ["promtool", "check rules alerts.yaml", ALERTS],
  [
    "tsc",
    "--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --types node main.mts",
    PROGRAM,
  ],
])("%s accepts the guide's file", async ([program, args, text], { skip }) => {
  skip(!hasProgram(program), `${program} is not installed`);
  writeFileSync(join(sources, /\w+\.\w+/.exec(args)[0]), text);
  const ran = await run(program, args.split(" "), { cwd: sources, timeoutMs: WAIT.timeout });
  expect(ran.exitCode, ran.report).toBe(0);
});

it("the guide's MajorityLost fires without a leader or without nodes, and not for one node", async ({
  skip,
}) => {
  skip(!hasProgram("promtool"), "promtool is not installed");
  const testOf = (hasLeader: number[], isFiring: boolean) => ({
    interval: "1m",
    input_series: hasLeader.map((value, at) => ({
      series: `quorate_node_has_leader{job="orders",instance="${at}"}`,
      values: `${value}+0x2`,
    })),
    promql_expr_test: [
      {
        expr: 'count(ALERTS{alertname="MajorityLost",alertstate="firing"})',
        eval_time: "2m",
        exp_samples: isFiring ? [{ labels: "{}", value: 1 }] : [],
      },
    ],
  });
  const tests = [
    testOf([1, 1, 0], false),
    testOf([1, 1], false),
    testOf([0], true),
    testOf([], true),
  ];
  writeFileSync(join(sources, "rules.yaml"), ALERTS);
  writeFileSync(join(sources, "test.json"), JSON.stringify({ rule_files: ["rules.yaml"], tests }));
  const ran = await run("promtool", ["test", "rules", "test.json"], {
    cwd: sources,
    timeoutMs: WAIT.timeout,
  });
  expect(ran.exitCode, ran.report).toBe(0);
});

/** Plays the orchestrator. Each start of a pod has a new network namespace and IP address. */
class Pods {
  directory = mkdtempSync(join(tmpdir(), "quorate-deploy-"));
  running = new Map();
  /** The pods that receive traffic. */
  endpoints = new Set<string>();
  backups = join(this.directory, "backups");
  #starts = 0;
  #tls = {
    QUORATE_REPLICATE_CA: join(this.directory, "ca.crt"),
    QUORATE_REPLICATE_CERT: join(this.directory, "orders.crt"),
    QUORATE_REPLICATE_KEY: join(this.directory, "orders.key"),
  };

  constructor(readonly program: string) {
    writeFileSync(join(this.directory, "nsswitch.conf"), "hosts: files\n");
    this.#publishNames();
  }

  /** Issues the one certificate that all pods share. */
  async certify(names: string[]) {
    const hosts = names.map((name) => `DNS:${name}`).join();
    const script = `${CERTIFICATES}\nissue member orders ${hosts}`;
    const ran = await run("bash", ["-ec", script], {
      cwd: this.directory,
      timeoutMs: WAIT.timeout,
    });
    if (ran.exitCode !== 0) throw new Error(ran.report);
  }

  /** Publishes the pods' names only once they run, and waits until they are ready. */
  async start(...names) {
    for (const name of names) {
      const files = ["hosts", "nsswitch.conf"].map((file) => join(this.directory, file));
      const host = new Host(++this.#starts, files);
      const PEERS = [0, 1, 2].map((ordinal) => `${name.slice(0, -1)}${ordinal}:7000`).join();
      const env = {
        DATA: join(this.directory, name),
        ADVERTISE: `${name}:7000`,
        PEERS,
        BACKUPS: this.backups,
        ...this.#tls,
      };
      mkdirSync(join(env.DATA, "lost+found"), { recursive: true });
      const child = host.run(this.program, [], env, () => {});
      this.running.set(name, { host, child, exited: once(child, "close"), calls: new Set() });
    }
    for (const name of names) await vi.waitFor(() => this.call(name, "GET", "/alive"), WAIT);
    this.#publishNames();
    for (const name of names) {
      await vi.waitFor(() => this.call(name, "GET", "/caught-up"), WAIT);
      this.endpoints.add(name);
    }
  }

  async drain(name) {
    this.endpoints.delete(name);
    await Promise.allSettled(this.running.get(name).calls);
  }

  /** Resolves to the exit code. Without a signal, the process must exit on its own. */
  async stop(name, signal?) {
    await this.drain(name);
    const { host, child, exited } = this.running.get(name);
    if (signal) child.kill(signal);
    const [code] = await exited;
    await host.remove();
    this.running.delete(name);
    return code;
  }

  call(name, method, path) {
    const { host, calls } = this.running.get(name);
    const call = fetch(`http://${host.address}:8080${path}`, { method }).then(async (response) => {
      if (!response.ok) throw new Error(`${name} ${path}: ${await response.text()}`);
      return response.text();
    });
    calls.add(call);
    return call.finally(() => calls.delete(call));
  }

  /** Uses one connection for as long as the pod accepts it, like a client that a Service cannot move. */
  async keepBusy(name, onResponse) {
    const agent = new Agent({ keepAlive: true, maxSockets: 1 });
    const url = `http://${this.running.get(name).host.address}:8080/orders?tenant=other&id=busy&cents=1`;
    for (;;) {
      const [response] = await once(
        request(url, { method: "POST", agent }).end(),
        "response",
      ).catch(() => []);
      if (!response) return;
      await once(response.resume(), "end");
      onResponse();
    }
  }

  /** Runs `quorate-replicate` in a pod, and resolves to its exit code. */
  async operate(name, ...args) {
    const { host } = this.running.get(name);
    const command = host.run(COMMAND, ["--nodes", `${name}:7000`, ...args], this.#tls, () => {});
    return (await once(command, "close"))[0];
  }

  async metric(name, metric) {
    return Number(
      new RegExp(`^${metric}{.*} (\\d+)`, "m").exec(await this.call(name, "GET", "/metrics"))[1],
    );
  }

  #publishNames() {
    const lines = [...this.running].map(([name, { host }]) => `${host.address} ${name}\n`);
    writeFileSync(join(this.directory, "hosts"), lines.join(""));
  }
}

it.for(["raft", "paxos"])(
  "%s: one configuration serves a cluster's whole life, and no call fails",
  { timeout: 600_000 },
  async (algorithm, { skip }) => {
    const problem = openNetwork({ isReachable: true });
    skip(problem !== undefined, problem);
    const program = join(sources, `${algorithm}.mjs`);
    const code = PROGRAM.replace("quorate/raft", `quorate/${algorithm}`);
    writeFileSync(program, transformSync(code, { loader: "ts" }).code);
    const pods = new Pods(program);
    const placed: string[] = [];
    const failures = [];
    const load = new AbortController();
    onTestFinished(async () => {
      load.abort();
      for (const name of pods.running.keys()) await pods.stop(name, "SIGKILL");
      closeNetwork();
      rmSync(pods.directory, { recursive: true });
    });
    const missingOn = async (name, orders) => {
      const stored = new Set((await pods.call(name, "GET", "/orders?tenant=acme")).split("\n"));
      return orders.filter((id) => !stored.has(id));
    };

    const first = ["orders-0", "orders-1", "orders-2"];
    const copies = ["copy-0", "copy-1", "copy-2"];
    await pods.certify([...first, "orders-3", "orders-4", ...copies]);
    await pods.start(...first);
    const clients = ["a", "b"].map(async (client) => {
      for (let count = 0; !load.signal.aborted; count++) {
        const name = [...pods.endpoints][count % pods.endpoints.size];
        await pods.call(name, "POST", `/orders?tenant=acme&id=${client}${count}&cents=1`).then(
          () => placed.push(client + count),
          (error) => failures.push(error),
        );
      }
    });

    for (const name of first.toReversed()) {
      await new Promise((resolve) => void pods.keepBusy(name, resolve));
      expect(await pods.stop(name, "SIGTERM")).toBe(0);
      await pods.start(name);
    }

    const isLeader = await Promise.all(
      first.map((name) => pods.metric(name, "quorate_log_is_leader")),
    );
    const leader = first.at(isLeader.indexOf(1));
    await pods.stop(leader, "SIGKILL");
    rmSync(join(pods.directory, leader), { recursive: true });
    await pods.start(leader);

    await pods.start("orders-3", "orders-4");
    await expect.poll(() => pods.metric(leader, "quorate_node_voters"), WAIT).toBe(5);
    const backup = join(pods.directory, "orders.backup");
    expect(await pods.operate("orders-4", "backup", backup)).toBe(0);

    for (const name of ["orders-4", "orders-3"]) {
      await pods.drain(name);
      expect(await pods.operate("orders-0", "members", "remove", `${name}:7000`, "--yes")).toBe(0);
      expect(await pods.stop(name)).toBe(1);
    }
    await expect.poll(() => pods.metric(leader, "quorate_node_voters"), WAIT).toBe(3);
    load.abort();
    await Promise.all(clients);
    expect(failures).toEqual([]);
    for (const name of first) expect(await missingOn(name, placed)).toEqual([]);
    expect(await pods.operate("orders-0", "restore", backup, "--yes")).toBe(2);

    const centsInBackups = async () => {
      const args = [COMMAND, "get", "tenants.acme.cents", "--backup", pods.backups, "--json"];
      const ran = await run(process.execPath, args, { cwd: sources, timeoutMs: WAIT.timeout });
      return JSON.parse(ran.stdout).value;
    };
    await expect.poll(centsInBackups, WAIT).toBe(placed.length);
    for (const name of first) await pods.stop(name, "SIGKILL");
    await pods.start(...copies);
    expect(placed).not.toEqual([]);
    expect(await missingOn("copy-2", placed)).toEqual([]);
  },
);
