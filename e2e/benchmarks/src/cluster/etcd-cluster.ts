import { type ChildProcess, execFile, spawn } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import type { BenchOptions } from "@quorate/bench";
import { freePort, PEERS } from "@quorate/servers";
import type { LoopResult } from "./closed-loop.ts";
import { type GoPrograms, provideGoPrograms } from "./go-programs.ts";
import { ended } from "./process-cluster.ts";

const run = promisify(execFile);
const NAMES = ["e1", "e2", "e3"];
const PROGRAMS: GoPrograms = {
  peer: "etcd",
  module: "etcd-load",
  packages: { "etcd-load": ".", server: "go.etcd.io/etcd/server/v3" },
  directory: join(PEERS, "etcd"),
};

/** A three-node etcd cluster on the local disk. etcd's own client generates the load. */
export class EtcdCluster {
  readonly names: readonly string[] = NAMES;
  readonly #directory: string;
  readonly #clientUrls: Readonly<Record<string, string>>;
  readonly #peerUrls: Readonly<Record<string, string>>;
  readonly #processes = new Map<string, ChildProcess>();

  private constructor(
    directory: string,
    clientUrls: Readonly<Record<string, string>>,
    peerUrls: Readonly<Record<string, string>>,
  ) {
    this.#directory = directory;
    this.#clientUrls = clientUrls;
    this.#peerUrls = peerUrls;
  }

  /** Starts the nodes. Prints the reason and returns `undefined` if etcd is not available. */
  static async start(options: BenchOptions): Promise<EtcdCluster | undefined> {
    if (!(await provideGoPrograms(options, PROGRAMS))) return undefined;
    const directory = await mkdtemp(join(options.dataDirectory, "etcd-"));
    const cluster = new EtcdCluster(directory, await freeUrls(), await freeUrls());
    for (const name of NAMES) cluster.startNode(name);
    await cluster.findLeader();
    return cluster;
  }

  /** Starts a node, or restarts one that was killed. */
  startNode(name: string): void {
    const client = this.#clientUrls[name]!;
    const peer = this.#peerUrls[name]!;
    const cluster = NAMES.map((each) => `${each}=${this.#peerUrls[each]}`).join(",");
    const node = spawn(
      join(PROGRAMS.directory, "server"),
      [
        "--name",
        name,
        "--data-dir",
        join(this.#directory, name),
        "--log-level",
        "error",
        "--listen-peer-urls",
        peer,
        "--initial-advertise-peer-urls",
        peer,
        "--listen-client-urls",
        client,
        "--advertise-client-urls",
        client,
        "--initial-cluster",
        cluster,
        "--initial-cluster-state",
        "new",
      ],
      { stdio: "ignore" },
    );
    this.#processes.set(name, node);
  }

  kill(name: string, signal: NodeJS.Signals): void {
    this.#processes.get(name)!.kill(signal);
  }

  /** Sends 256-byte puts, or linearizable gets, to the leader, with `callers` in flight. */
  async measure(callers: number, seconds: number, reads = false): Promise<LoopResult> {
    const leader = this.#clientUrls[await this.findLeader()]!;
    const { stdout } = await run(join(PROGRAMS.directory, "etcd-load"), [
      "-endpoints",
      leader,
      "-callers",
      String(callers),
      "-seconds",
      String(seconds),
      // etcd's own benchmark spreads 1,000 clients over 100 connections.
      "-connections",
      String(Math.ceil(callers / 10)),
      ...(reads ? ["-reads"] : []),
    ]);
    return JSON.parse(stdout) as LoopResult;
  }

  /** Puts a value by way of `node`; rejects when it is not known to be committed. */
  async put(node: string): Promise<void> {
    const body = JSON.stringify({ key: btoa("bench"), value: btoa("x".repeat(256)) });
    const answer = await fetch(`${this.#clientUrls[node]}/v3/kv/put`, { method: "POST", body });
    if (!answer.ok) throw new Error(await answer.text());
  }

  /** Waits until all nodes agree on a leader, and returns its name. */
  async findLeader(): Promise<string> {
    for (;;) {
      const statuses = await Promise.all(NAMES.map((name) => statusOf(this.#clientUrls[name]!)));
      const [leader, ...others] = statuses.map((status) => status?.leader);
      if (leader && leader !== "0" && others.every((other) => other === leader)) {
        return NAMES[statuses.findIndex((status) => status!.header.member_id === leader)]!;
      }
      await new Promise((resolve) => setTimeout(resolve, 100));
    }
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#processes.values()].map(ended));
    await rm(this.#directory, { recursive: true, force: true });
  }
}

async function freeUrls(): Promise<Record<string, string>> {
  const urls: Record<string, string> = {};
  for (const name of NAMES) urls[name] = `http://127.0.0.1:${await freePort()}`;
  return urls;
}

interface EtcdStatus {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
}

/** Queries etcd's JSON gateway. Returns undefined if the node does not respond. */
async function statusOf(client: string): Promise<EtcdStatus | undefined> {
  try {
    const answer = await fetch(`${client}/v3/maintenance/status`, { method: "POST", body: "{}" });
    return (await answer.json()) as EtcdStatus;
  } catch {
    return undefined;
  }
}
