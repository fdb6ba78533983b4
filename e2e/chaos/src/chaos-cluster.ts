import { freePorts } from "@quorate/cluster/internal";
import {
  CONFIG,
  COORDINATION,
  fetchNodeStatuses,
  QUEUE,
  requestMembers,
  shardsOf,
} from "@quorate/cluster/nodes/internal";
import { KvError } from "@quorate/kv";
import { systemClock } from "@quorate/runtime";
import { createTcpTransport, type TcpAddress, type TcpTransport } from "@quorate/transport/tcp";
import { rmSync } from "node:fs";
import { join } from "node:path";
import type { Command } from "./arguments.ts";
import { HEALTHY, Link, type LinkState } from "./link.ts";
import { NodeProcess, STORE } from "./node-process.ts";
import { pause } from "./pause.ts";

const HOST = "127.0.0.1";
/** Timeout for a membership change. Much longer than an election plus a restart. */
const CHANGE_TIMEOUT_MS = 60_000;
const RETRY_MS = 100;

/** A node that died unexpectedly, or kept running when a fault should have stopped it. */
export interface Crash {
  readonly node: string;
  readonly reason: string;
}

export interface ChaosClusterOptions extends Pick<Command, "consensus" | "engine"> {
  readonly clusterId: string;
  /** Whether the nodes have a message queue, too. */
  readonly queue: boolean;
  /** Number of initial voters. */
  readonly nodes: number;
  /** Number of additional nodes, which may become voters later. */
  readonly spares: number;
  /** Parent of the nodes' directories. */
  readonly directory: string;
}

/** The nodes of a reference cluster, with a proxy (`Link`) from each node to every other. */
export class ChaosCluster {
  readonly clusterId: string;
  /** The nodes' direct addresses, which clients use to bypass the links. */
  readonly addresses: Readonly<Record<string, TcpAddress>>;
  readonly nodes: readonly NodeProcess[];
  readonly crashes: Crash[] = [];
  /** The current voters, or the target voters during a membership change. */
  voters: readonly string[];
  readonly #parts: readonly string[];
  readonly #links: ReadonlyMap<string, Link>;
  readonly #transport: TcpTransport;
  readonly #killAtExit: () => void;

  private constructor(
    { clusterId, consensus, engine, directory, queue, nodes: voterCount }: ChaosClusterOptions,
    addresses: Readonly<Record<string, TcpAddress>>,
    links: ReadonlyMap<string, Link>,
  ) {
    this.clusterId = clusterId;
    this.addresses = addresses;
    this.#parts = [STORE, COORDINATION, CONFIG, ...(queue ? [QUEUE] : [])];
    this.#links = links;
    const onCrash = ({ id: node }: NodeProcess, reason: string): void =>
      void this.crashes.push({ node, reason });
    const ids = Object.keys(addresses);
    const voters = ids.slice(0, voterCount);
    this.voters = voters;
    this.nodes = ids.map((id) => {
      const peers = Object.fromEntries(
        ids.map((peer) => {
          const port = peer === id ? addresses[id]!.port : links.get(`${id}>${peer}`)!.port;
          return [peer, { host: HOST, port }];
        }),
      );
      const bootstrap = voters.includes(id);
      const start = { nodeId: id, clusterId, nodes: peers, voters, bootstrap, queue };
      return new NodeProcess(join(directory, id), start, { consensus, engine }, onCrash);
    });
    this.#transport = createTcpTransport({ nodeId: "nemesis", clusterId, peers: addresses });
    this.#killAtExit = () => {
      for (const node of this.nodes) {
        node.kill(); // a paused node would not notice that its parent has exited
        node.volume.unmountSync();
      }
      rmSync(directory, { recursive: true, force: true });
    };
    process.on("exit", this.#killAtExit);
  }

  /** Creates the links without starting any node. Nodes are named n1, n2 and so on. */
  static async create(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const ports = await freePorts(options.nodes + options.spares);
    const addresses = Object.fromEntries(
      ports.map((port, index) => [`n${index + 1}`, { host: HOST, port }]),
    );
    const links = new Map<string, Link>();
    for (const from of Object.keys(addresses)) {
      for (const [to, { port }] of Object.entries(addresses)) {
        if (from !== to) links.set(`${from}>${to}`, await Link.listen(port));
      }
    }
    return new ChaosCluster(options, addresses, links);
  }

  async start(): Promise<void> {
    await this.#transport.start();
    await Promise.all(this.nodes.map((node) => node.start()));
  }

  /** Returns the leader of the highest term that any node reports, or undefined if it has none. */
  async leader(): Promise<NodeProcess | undefined> {
    const [store] = shardsOf(await fetchNodeStatuses(this.#transport, this.nodes), [STORE]);
    return this.nodes.find(({ id }) => id === store?.leader);
  }

  /**
   * Sets the voters of all replicated logs and the configuration register to exactly these nodes.
   * Records a crash if the change times out.
   */
  async setVoters(voters: readonly string[], signal: AbortSignal): Promise<void> {
    this.voters = voters;
    const deadlineMs = systemClock.now() + CHANGE_TIMEOUT_MS;
    for (const part of this.#parts) {
      const reasons = new Map<string, string>();
      for (let index = 0; ; index++) {
        const { id } = this.nodes[index % this.nodes.length]!;
        const admission = await requestMembers(this.#transport, id, part, voters, signal);
        if (admission.votes || signal.aborted) break;
        reasons.set(id, admission.reason);
        if (systemClock.now() > deadlineMs) {
          const reason = [...reasons].map(([node, message]) => `${node}: ${message}`).join(", ");
          this.crashes.push({ node: part, reason: `the membership change timed out: ${reason}` });
          return;
        }
        await pause(RETRY_MS, signal);
      }
    }
  }

  /** Sets the blocking and delay of the connections that `from` opens to `to`. */
  setLink(from: string, to: string, state: LinkState): void {
    this.#links.get(`${from}>${to}`)!.state = state;
  }

  healLinks(): void {
    for (const link of this.#links.values()) link.state = HEALTHY;
  }

  /**
   * Records a failed call to the healed cluster as a crash.
   *
   * @throws The error itself, unless it is a `KvError`.
   */
  recordUnavailable(error: unknown): undefined {
    if (!(error instanceof KvError)) throw error;
    const reason = `the cluster is unavailable after healing: ${error.message}`;
    this.crashes.push({ node: "all", reason });
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.stop()));
    await Promise.all(this.nodes.map(({ volume }) => volume.unmount()));
    await this.#transport.stop();
    await Promise.all([...this.#links.values()].map((link) => link.close()));
    process.off("exit", this.#killAtExit);
  }
}
