import type { BenchOptions } from "@quorate/bench";
import type { TcpTransport } from "@quorate/transport/tcp";
import { type NodeArguments, ProcessCluster } from "./process-cluster.ts";

const RAFT_NODE = new URL("raft-node-process.ts", import.meta.url);

/** Three nodes of a replicated log, one of which leads. */
export class RaftCluster {
  readonly nodes: ProcessCluster;
  /** As of the start. */
  readonly leader: string;

  private constructor(nodes: ProcessCluster, leader: string) {
    this.nodes = nodes;
    this.leader = leader;
  }

  /** `program` runs a node, by `serveBenchNode`. */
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

  /** A command that `node` proposes, which must lead; resolves when it is applied there. */
  propose(command: Uint8Array, node: string = this.leader): Promise<unknown> {
    return this.client.request(node, "bench/propose", command);
  }

  /** A linearizable read of the leader's. */
  read(): Promise<unknown> {
    return this.client.request(this.leader, "bench/read", new Uint8Array(0));
  }

  stop(): Promise<void> {
    return this.nodes.stop();
  }
}

/** The one that all nodes follow; waits for it. */
export async function findLeader({ client, names }: ProcessCluster): Promise<string> {
  for (;;) {
    const answers = await Promise.all(
      names.map((name) => client.request(name, "bench/leader", new Uint8Array(0))),
    );
    const [leader, ...others] = answers.map((answer) => new TextDecoder().decode(answer));
    if (leader && others.every((other) => other === leader)) return leader;
  }
}
