import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { connect } from "@quorate/raft";
import { freePort } from "@quorate/servers";
import { ended } from "../cluster/process-cluster.ts";
import { listenFor, type OrderLoad, orderWork, type shop } from "./order-work.ts";

export interface NodeRequest {
  readonly load?: OrderLoad;
  /** Whether followers run the load too. */
  readonly isForAll?: true;
  readonly operations: number;
}

export interface NodeReply {
  readonly isLeader: boolean;
  readonly cpuMicroseconds: number;
}

type Client = Awaited<ReturnType<typeof connect<typeof shop>>>;

/** Three processes that replicate the shop, and a client in this process. */
export class OrderCluster {
  readonly client: Client;
  readonly #nodes: readonly ChildProcess[];

  private constructor(client: Client, nodes: readonly ChildProcess[]) {
    this.client = client;
    this.#nodes = nodes;
  }

  /** Resolves once the Map has this many orders. */
  static async start(directory: string, orders: number): Promise<OrderCluster> {
    const addresses: string[] = [];
    while (addresses.length < 3) addresses.push(`127.0.0.1:${await freePort()}`);
    const program = join(import.meta.dirname, "order-process.ts");
    const nodes = addresses.map((listen, at) =>
      fork(program, [join(directory, String(at)), listen, ...addresses]),
    );
    await Promise.all(nodes.map(replyOf));
    const client = await connect<typeof shop>({ nodes: addresses, timeoutMs: 60_000 });
    await orderWork(client, { operation: "action", callers: 1_000, orders })(orders);
    return new OrderCluster(client, nodes);
  }

  async runOnClient(load: OrderLoad, operations: number): Promise<void> {
    const stopListening = listenFor(this.client, load);
    await orderWork(this.client, load)(operations);
    stopListening();
  }

  async runOnLeader(load: OrderLoad, operations: number): Promise<void> {
    let replies: NodeReply[];
    do replies = await this.#askAll({ load, operations });
    while (!replies.some(({ isLeader }) => isLeader));
  }

  /** Divides the callers and the operations among the nodes. */
  async runOnAll(load: OrderLoad, operations: number): Promise<void> {
    const share = (count: number): number => Math.ceil(count / this.#nodes.length);
    const each = { ...load, callers: share(load.callers) };
    await this.#askAll({ load: each, operations: share(operations), isForAll: true });
  }

  /** The sum over the four processes, once every node has applied all actions. */
  async cpuMicroseconds(): Promise<number> {
    const replies = await this.#askAll({ operations: 0 });
    const { user, system } = process.cpuUsage();
    return replies.reduce((sum, reply) => sum + reply.cpuMicroseconds, user + system);
  }

  async stop(): Promise<void> {
    await this.client.stop();
    await Promise.all(this.#nodes.map(ended));
  }

  #askAll(request: NodeRequest): Promise<NodeReply[]> {
    for (const node of this.#nodes) node.send(request);
    return Promise.all(this.#nodes.map(replyOf));
  }
}

async function replyOf(node: ChildProcess): Promise<NodeReply> {
  const exit = new AbortController();
  const abort = (): void => exit.abort(new Error("a node of the benchmark has exited"));
  node.once("exit", abort);
  const [reply] = (await once(node, "message", { signal: exit.signal })) as [NodeReply];
  node.off("exit", abort);
  return reply;
}
