import { freePorts } from "@quorate/cluster";
import { COORDINATION } from "@quorate/cluster/client";
import { askMembers, askNodes, CONFIG, QUEUE, shardsOf } from "@quorate/cluster/nodes";
import { KvError } from "@quorate/kv";
import { systemClock } from "@quorate/runtime";
import { createTcpTransport, type TcpAddress, type TcpTransport } from "@quorate/transport/tcp";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { HEALTHY, Link, type LinkState } from "./link.ts";
import { NodeProcess, STORE } from "./node-process.ts";
import { pause } from "./pause.ts";

const HOST = "127.0.0.1";
/** For a change of voters; far above what an election and a restart take. */
const CHANGE_TIMEOUT_MS = 60_000;
const RETRY_MS = 100;

/** A node that died though no fault asked for it, or lived though it had to die. */
export interface Crash {
  readonly node: string;
  readonly reason: string;
}

export interface ChaosClusterOptions {
  readonly clusterId: string;
  readonly consensus: "raft" | "paxos";
  /** Whether the nodes have a message queue, too. */
  readonly queue: boolean;
  /** How many vote at first. */
  readonly nodes: number;
  /** How many more there are, to vote later. */
  readonly spares: number;
  /** Where the folders of the nodes are. */
  readonly folder: string;
}

/** The nodes of a reference cluster, and a link of our own from each to each. */
export class ChaosCluster {
  readonly clusterId: string;
  /** Where clients dial the nodes, past the links. */
  readonly addresses: Readonly<Record<string, TcpAddress>>;
  readonly nodes: readonly NodeProcess[];
  readonly crashes: Crash[] = [];
  /** Who votes, or shall. */
  voters: readonly string[];
  readonly #parts: readonly string[];
  readonly #links: ReadonlyMap<string, Link>;
  readonly #transport: TcpTransport;
  readonly #killAtExit: () => void;

  private constructor(
    { clusterId, consensus, folder, queue, nodes: voting }: ChaosClusterOptions,
    addresses: Readonly<Record<string, TcpAddress>>,
    links: ReadonlyMap<string, Link>,
  ) {
    this.clusterId = clusterId;
    this.addresses = addresses;
    this.#parts = [STORE, COORDINATION, CONFIG, ...(queue ? [QUEUE] : [])];
    this.#links = links;
    const onDeath = ({ id: node }: NodeProcess, reason: string): void =>
      void this.crashes.push({ node, reason });
    const ids = Object.keys(addresses);
    const voters = ids.slice(0, voting);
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
      return new NodeProcess(join(folder, id), start, consensus, onDeath);
    });
    this.#transport = createTcpTransport({ nodeId: "nemesis", clusterId, peers: addresses });
    this.#killAtExit = () => {
      for (const node of this.nodes) {
        node.kill(); // a paused one would not see that its parent is gone
        node.volume.unmountNow();
      }
      rmSync(folder, { recursive: true, force: true });
    };
    process.on("exit", this.#killAtExit);
  }

  /** Makes the links; no node runs yet. Nodes are called n1 and so on. */
  static async create(options: ChaosClusterOptions): Promise<ChaosCluster> {
    const ports = await freePorts(options.nodes + options.spares);
    const addresses = Object.fromEntries(
      ports.map((port, at) => [`n${at + 1}`, { host: HOST, port }]),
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
    const [store] = shardsOf(await askNodes(this.#transport, this.nodes), [STORE]);
    return this.nodes.find(({ id }) => id === store?.leader);
  }

  /** Has exactly these nodes vote, of all logs and the register; a cluster that cannot has crashed. */
  async haveVote(voters: readonly string[], signal: AbortSignal): Promise<void> {
    this.voters = voters;
    const deadlineMs = systemClock.now() + CHANGE_TIMEOUT_MS;
    for (const part of this.#parts) {
      const reasons = new Map<string, string>();
      for (let at = 0; ; at++) {
        const { id } = this.nodes[at % this.nodes.length]!;
        const admission = await askMembers(this.#transport, id, part, voters, signal);
        if (admission.votes || signal.aborted) break;
        reasons.set(id, admission.reason);
        if (systemClock.now() > deadlineMs) {
          const reason = [...reasons].map(([node, why]) => `${node}: ${why}`).join(", ");
          this.crashes.push({ node: part, reason: `it did not take other voters: ${reason}` });
          return;
        }
        await pause(RETRY_MS, signal);
      }
    }
  }

  /** Sets what becomes of bytes on the connections that `from` dialled to `to`. */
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
  noteUnavailable(error: unknown): undefined {
    if (!(error instanceof KvError)) throw error;
    const reason = `the healed cluster does not serve: ${error.message}`;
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
