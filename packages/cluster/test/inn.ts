import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { createKey } from "@quorate/encryption";
import { adminHeaders } from "@quorate/test-kit/operator";
import { expect, onTestFinished } from "vitest";
import type { ClusterStatus } from "../src/nodes/cluster-status.ts";
import { generateToken } from "../src/nodes/machines/access.ts";
import { freePorts } from "../src/supervisor/free-ports.ts";

const COMMANDS: Readonly<Record<string, string>> = { n: "node", d: "desk", g: "gateway" };
const ADMIN = generateToken("operator", "admin");
const EXIT_RESTART = 75;
export const SOON = { timeout: 120_000, interval: 200 };

interface Child {
  readonly output: () => string;
  readonly onOutput: (listener: (text: string) => void) => void;
  readonly closed: Promise<unknown[]>;
  readonly kill: (signal: NodeJS.Signals) => void;
}

/** Runs `inn-program.ts` in real processes, with `up` or from an encrypted cluster's file. */
export class Inn {
  /** The stores that processes declare from now on. */
  stores = "rooms";
  program = "inn-program.ts";
  /** How `parts-program.ts` declares its other parts from now on. */
  form = "";
  readonly directory: string;
  readonly #ports: readonly number[];
  /** The data directory of the latest `up`. */
  #data: string | undefined;
  readonly #running = new Map<string, Child>();

  private constructor(directory: string, ports: readonly number[]) {
    this.directory = directory;
    this.#ports = ports;
  }

  static async create(): Promise<Inn> {
    const inn = new Inn(await mkdtemp(join(tmpdir(), "inn-")), await freePorts(8));
    onTestFinished(async ({ task }) => {
      for (const [id, { output }] of inn.#running) {
        if (task.result?.state === "fail") console.log(`${id}:\n${output()}`);
      }
      await inn.stopAll();
      await rm(inn.directory, { recursive: true });
    });
    await createKey(join(inn.directory, "keys"));
    await inn.listNodes(1, 2, 3);
    return inn;
  }

  get port(): string {
    return String(this.#ports[0]);
  }

  /** The flags with which a command reaches the gateway. */
  get gateway(): readonly string[] {
    return this.#data ? ["--port", this.port, "--data", this.#data] : this.#config;
  }

  get #config(): readonly string[] {
    return ["--config", join(this.directory, "cluster.toml")];
  }

  async listNodes(...numbers: readonly number[]): Promise<void> {
    const at = (index: number): string => `"127.0.0.1:${this.#ports[index]}"`;
    const file = `
      cluster = "inn"
      data = "data"
      keys = "keys"
      nodes = { ${numbers.map((number) => `n${number} = ${at(number)}`).join(", ")} }
      desk = { d1 = ${at(6)}, d2 = ${at(7)} }
      counts = { counts = "127.0.0.1" }
      cleaner = { cleaner = "127.0.0.1" }
      gateways = { g1 = ${at(0)} }
      tokens = [{ name = "operator", role = "admin", sha256 = "${ADMIN.known.sha256}" }]`;
    await writeFile(join(this.directory, "cluster.toml"), file);
  }

  /** Starts processes from the cluster file. */
  async start(...ids: readonly string[]): Promise<void> {
    this.#data = undefined;
    for (const id of ids) this.#supervise(id);
    for (const id of ids) await untilPrinted(() => this.output(id), '"started"');
  }

  async up(data: string, ...flags: readonly string[]): Promise<void> {
    this.#data = join(this.directory, data);
    this.#running.set("up", this.#spawn("up", ...this.gateway, ...flags));
    await untilPrinted(() => this.output("up"), "inn is up at");
  }

  async stop(id: string, signal: NodeJS.Signals = "SIGTERM"): Promise<void> {
    const child = this.#running.get(id)!;
    this.#running.delete(id);
    child.kill(signal);
    await child.closed;
  }

  async stopAll(): Promise<void> {
    const ids = [...this.#running.keys()];
    await Promise.all(ids.map((id) => this.stop(id, id === "up" ? "SIGTERM" : "SIGKILL")));
  }

  output(id: string): string {
    return this.#running.get(id)!.output();
  }

  /** Runs a command to its end, and returns its output. */
  async run(...args: readonly string[]): Promise<string> {
    const child = this.#spawn(...args);
    await child.closed;
    return child.output();
  }

  /** The clusters are encrypted. */
  backup(
    verb: string,
    flags: readonly string[] = verb === "create" ? ["--plaintext"] : [],
  ): Promise<string> {
    return this.run("backup", verb, join(this.directory, "backups"), ...this.gateway, ...flags);
  }

  nodes(...args: readonly string[]): Promise<string> {
    return this.run("nodes", ...args, ...this.#config);
  }

  fetch(path: string, method = "GET"): Promise<Response> {
    const headers = this.#data
      ? adminHeaders(this.#data)
      : { authorization: `Bearer ${ADMIN.token}` };
    return fetch(`http://127.0.0.1:${this.port}${path}`, { method, headers });
  }

  async put(path: string): Promise<number> {
    return (await this.fetch(`/data/${path}`, "PUT")).status;
  }

  async get(path: string): Promise<unknown> {
    return (await this.fetch(`/data/${path}`)).json();
  }

  /** Waits until exactly these nodes vote in these stores, and follow a leader. */
  async untilReplicated(stores: readonly string[], nodeIds: readonly string[]): Promise<void> {
    const replicas = async (): Promise<string[]> => {
      const { nodes } = (await (await this.fetch("/status")).json()) as ClusterStatus;
      return nodes.flatMap(({ id, report }) =>
        (report?.shards ?? [])
          .filter(({ log, state }) => log.leader !== undefined && state.appliedIndex > 0)
          .map(({ name, log }) => `${id} ${name} ${log.voters.toSorted().join()}`),
      );
    };
    const expected = nodeIds.flatMap((id) =>
      stores.map((name) => `${id} ${name} ${nodeIds.join()}`),
    );
    await untilEqual(replicas, expected);
  }

  /** Like systemd, starts a process again when it exits for `restart`. */
  #supervise(id: string): void {
    const command = COMMANDS[id.replace(/\d$/, "")] ?? id;
    const child = this.#spawn(command, "--id", id, ...this.#config);
    this.#running.set(id, child);
    void child.closed.then(([code]) => {
      if (code !== EXIT_RESTART || this.#running.get(id) !== child) return;
      this.#supervise(id);
    });
  }

  #spawn(...args: readonly string[]): Child {
    const child = spawn(
      process.execPath,
      [fileURLToPath(new URL(this.program, import.meta.url)), ...args],
      {
        stdio: ["ignore", "pipe", "pipe"],
        env: { ...process.env, STORES: this.stores, FORM: this.form, QUORATE_TOKEN: ADMIN.token },
      },
    );
    const onOutput: Child["onOutput"] = (listener) => {
      for (const stream of [child.stdout, child.stderr])
        stream.on("data", (text) => listener(String(text)));
    };
    let output = "";
    onOutput((text) => (output += text));
    return {
      output: () => output,
      onOutput,
      closed: once(child, "close"),
      kill: (signal) => child.kill(signal),
    };
  }
}

async function untilPrinted(output: () => string, text: string): Promise<void> {
  await expect.poll(output, SOON).toContain(text);
}

async function untilEqual(read: () => Promise<string[]>, expected: string[]): Promise<void> {
  await expect.poll(async () => (await read()).toSorted(), SOON).toEqual(expected.toSorted());
}
