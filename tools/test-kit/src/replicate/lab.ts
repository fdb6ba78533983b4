import type { Consensus } from "@quorate/replication/member";
import {
  type ActionCalls,
  connect,
  type Replicated,
  type ReplicateOptions,
  type ReplicatedClient,
} from "@quorate/replication/replicate";
import { replicateWith } from "@quorate/replication/replicate/internal";
import { FileSystemError, pause, seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, type Transport } from "@quorate/transport";
import { onTestFinished, vi } from "vitest";
import { withWallTime } from "./with-wall-time.ts";

export type Options = Partial<ReplicateOptions<any, any>>;
export type Node = Replicated<any, any> & {
  queries: any;
  actions: Record<"buy" | "run", (...args: any[]) => Promise<any>>;
};

type Functions = Record<string, (...args: any[]) => any>;
type Client = ReplicatedClient<{ actions: Functions; queries: Functions }> & {
  actions: any;
  queries: any;
};

export class SoldOut extends Error {}

export function buy(state: { soup: number }, count: number): number {
  state.soup -= count;
  if (state.soup < 0) throw new SoldOut("sold out");
  return state.soup;
}

export const [A, B, C, D] = ["a:1", "b:1", "c:1", "d:1"];
export const PEERS = [A, B, C];
export const soupOf = (state: { soup: number }): number => state.soup;

export const second: Options = {
  version: 2,
  state: { stock: { soup: 0 } },
  actions: { buy: (state: any, count: number) => buy(state.stock, count) },
  migrate: (state: any) => ({ stock: state }),
};

/** Nodes on a virtual clock, with an in-memory network and disks. */
export function createLab<A = object>(consensus: Consensus, defaults: Options = {}) {
  type LabNode = Node & { actions: ActionCalls<A> };
  const clock = new VirtualClock();
  const random = seededRandom("replicate");
  const network = createMemoryNetwork({ latencyMs: { min: 1, max: 5 } }, { clock, random });
  const disks = new Map([...PEERS, D].map((address) => [address, new MemoryFileSystem()]));
  const nodes = new Map<string, LabNode>();
  /** The error of each node's wall clock. */
  const skewsMs = new Map<string, number>();
  /** The extra time that each node's replies take to reach a client. */
  const replyDelaysMs = new Map<string, number>();
  /** Every reply that a client has received. */
  const replies: Uint8Array[] = [];
  /** The time for which each node has been blocked, which only its own monotonic clock shows. */
  const blockedMs = new Map<string, number>();
  const errors: Error[] = [];
  let clients = 0;
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  onTestFinished(() =>
    clock.until(Promise.all([...nodes.values()].map((node) => node.stop()))).then(),
  );

  async function start(listen: string, options: Options = {}): Promise<LabNode> {
    await clock.until(nodes.get(listen)?.stop() ?? Promise.resolve());
    const shop = {
      directory: "/data",
      listen,
      peers: PEERS,
      state: { soup: 10 },
      actions: { buy },
    };
    const dependencies = {
      clock: {
        ...withWallTime(clock, () => clock.now() + (skewsMs.get(listen) ?? 0)),
        now: () => clock.now() + (blockedMs.get(listen) ?? 0),
      },
      random,
      fileSystem: disks.get(listen),
    };
    const node = (await clock.until(
      replicateWith(
        consensus,
        { ...shop, ...defaults, ...options },
        { ...dependencies, createTransport: (address) => network.transport(address) },
      ),
    )) as LabNode;
    node.onError((error) => errors.push(error));
    nodes.set(listen, node);
    return node;
  }

  return {
    clock,
    disks,
    skewsMs,
    blockedMs,
    replyDelaysMs,
    replies,
    errors,
    warn,
    warnings: (code: string): unknown[] =>
      warn.mock.calls.filter(([, options]) => options?.code === code).map(([message]) => message),
    network,
    start,
    /** The clients are named `client-1`, `client-2` and so on. */
    connect: async (
      addresses: readonly string[] = PEERS,
      options: { readonly timeoutMs?: number } = {},
    ): Promise<Client> => {
      const createTransport = (): Transport => {
        const transport = network.transport(`client-${++clients}`);
        const request = transport.request.bind(transport);
        transport.request = async (to, ...rest) => {
          const reply = await request(to, ...rest);
          if (replyDelaysMs.has(to)) await pause(clock, replyDelaysMs.get(to)!);
          replies.push(reply);
          return reply;
        };
        return transport;
      };
      const client = await clock.until(
        connect<{ actions: Functions; queries: Functions }>(
          { nodes: addresses, ...options },
          { clock, random, createTransport },
        ),
      );
      onTestFinished(() => clock.until(client.stop()));
      return client;
    },
    done: <T>(promise: Promise<T>): Promise<T> => clock.until(promise),
    startAll: async (options?: Options): Promise<[LabNode, LabNode, LabNode]> => {
      const started: [LabNode, LabNode, LabNode] = [
        await start(A, options),
        await start(B, options),
        await start(C, options),
      ];
      await clock.until(Promise.all(started.map((node) => node.ready())));
      return started;
    },
    /** Stops a node as a crash would: without the snapshot that `stop` takes. */
    kill: async (address: string): Promise<void> => {
      const disk = disks.get(address)!;
      disk.onOperation = ({ path }) => {
        throw new FileSystemError("io-error", path, "the process is dead");
      };
      await clock.until(
        nodes
          .get(address)!
          .stop()
          .catch(() => {}),
      );
      nodes.delete(address);
      disk.kill();
      disk.onOperation = () => {};
    },
    isolate: (address: string): void => {
      for (const other of PEERS) if (other !== address) network.partition(address, other);
    },
    heal: (): void => network.heal(),
  };
}
