import type { BenchOptions, Sample } from "@quorate/bench";
import type { TcpTransport } from "@quorate/transport/tcp";
import { type LeaderLoad, loadLeaders } from "./leader-load.ts";
import { type NodeArguments, ProcessCluster } from "./process-cluster.ts";

const RAFT_NODE = new URL("raft-node-process.ts", import.meta.url);

/** Three nodes of a replicated log, one of which leads. */
export class RaftCluster {
  readonly nodes: ProcessCluster;
  /** The leader at the time the cluster started. */
  readonly leader: string;

  private constructor(nodes: ProcessCluster, leader: string) {
    this.nodes = nodes;
    this.leader = leader;
  }

  /** Starts the cluster. `program` must run a node by calling `serveBenchNode`. */
  static async start(
    options: BenchOptions,
    program: URL = RAFT_NODE,
    nodeOptions?: NodeArguments["options"],
  ): Promise<RaftCluster> {
    const nodes = await ProcessCluster.start(options, program, nodeOptions);
    return new RaftCluster(nodes, await findLeader(nodes));
  }

  get client(): TcpTransport {
    return this.nodes.client;
  }

  /** Proposes a command on `node`, which must be the leader. Resolves when it is applied there. */
  propose(command: Uint8Array, node: string = this.leader): Promise<unknown> {
    return this.client.request(node, "bench/propose", command);
  }

  /** Returns the commits per second of a load that the leader generates itself. */
  load(load: LeaderLoad): Promise<Sample> {
    return loadLeaders(this.client, [this.leader], load);
  }

  /** Runs a linearizable read on the leader. */
  read(): Promise<unknown> {
    return this.client.request(this.leader, "bench/read", new Uint8Array(0));
  }

  stop(): Promise<void> {
    return this.nodes.stop();
  }
}

/** Waits until all nodes agree on a leader, and returns its name. */
export async function findLeader({ client, names }: ProcessCluster): Promise<string> {
  for (;;) {
    const answers = await Promise.all(
      names.map((name) => client.request(name, "bench/leader", new Uint8Array(0))),
    );
    const [leader, ...others] = answers.map((answer) => new TextDecoder().decode(answer));
    if (leader && others.every((other) => other === leader)) return leader;
  }
}
