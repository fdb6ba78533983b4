import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { BenchOptions } from "@quorate/bench";
import { freePort } from "@quorate/servers";
import { createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";

/** The arguments passed to a node's process. */
export interface NodeArguments {
  readonly nodeId: string;
  readonly peers: Readonly<Record<string, { readonly host: string; readonly port: number }>>;
  readonly directory: string;
  /** Overrides of the algorithm's default options. */
  readonly options: Readonly<Record<string, number | boolean>>;
}

const NAMES = ["n1", "n2", "n3"];

/**
 * One process per node (three by default) with data on the local disk, and an in-process client.
 */
export class ProcessCluster {
  readonly names: readonly string[];
  readonly client: TcpTransport;
  readonly #program: URL;
  readonly #directory: string;
  readonly #shared: Pick<NodeArguments, "peers" | "options">;
  readonly #processes = new Map<string, ChildProcess>();

  private constructor(
    program: URL,
    directory: string,
    shared: Pick<NodeArguments, "peers" | "options">,
  ) {
    this.names = Object.keys(shared.peers);
    this.#program = program;
    this.#directory = directory;
    this.#shared = shared;
    this.client = this.createClient("client");
  }

  /** `program` receives `NodeArguments` as JSON and sends a message when it is ready. */
  static async start(
    { dataDirectory }: BenchOptions,
    program: URL,
    options: NodeArguments["options"] = {},
    names: readonly string[] = NAMES,
  ): Promise<ProcessCluster> {
    const directory = await mkdtemp(join(dataDirectory, "cluster-"));
    const peers: Record<string, { host: string; port: number }> = {};
    for (const nodeId of names) peers[nodeId] = { host: "127.0.0.1", port: await freePort() };
    const cluster = new ProcessCluster(program, directory, { peers, options });
    await Promise.all(names.map((name) => cluster.startNode(name)));
    await cluster.client.start();
    return cluster;
  }

  get peers(): NodeArguments["peers"] {
    return this.#shared.peers;
  }

  /**
   * Creates another client, which the caller must start. It connects immediately, whereas `client`
   * may be waiting to reconnect.
   */
  createClient(nodeId: string): TcpTransport {
    return createTcpTransport({ nodeId, clusterId: "bench", peers: this.#shared.peers });
  }

  /** Starts a node, or restarts one that was killed. Resolves when it is ready. */
  async startNode(nodeId: string): Promise<void> {
    const node: NodeArguments = {
      ...this.#shared,
      nodeId,
      directory: join(this.#directory, nodeId),
    };
    const child = fork(fileURLToPath(this.#program), [JSON.stringify(node)], {
      stdio: ["ignore", "inherit", "inherit", "ipc"],
    });
    this.#processes.set(nodeId, child);
    await once(child, "message");
  }

  /** After SIGKILL, the OS closes the node's connections. After SIGSTOP, they stay open. */
  kill(name: string, signal: NodeJS.Signals = "SIGKILL"): void {
    this.#processes.get(name)!.kill(signal);
  }

  async stop(): Promise<void> {
    await this.client.stop();
    await Promise.all([...this.#processes.values()].map(ended));
    await rm(this.#directory, { recursive: true, force: true });
  }
}

/** Sends SIGTERM to a process, and waits for it to exit. */
export async function ended(process: ChildProcess): Promise<void> {
  if (process.exitCode !== null || process.signalCode !== null) return;
  const exit = once(process, "exit");
  process.kill("SIGTERM");
  await exit;
}
