import { type RedisClientType, createClient } from "redis";
import { freePort } from "./free-port.ts";
import { startRedis } from "./redis.ts";
import type { StartedServer } from "./start-server.ts";

const SLOTS = 16_384;

/** Three nodes without replicas, each with a third of the slots. */
export class RedisCluster {
  readonly ports: readonly number[];
  readonly #servers: readonly StartedServer[];
  readonly #nodes: readonly RedisClientType[];

  private constructor(servers: readonly StartedServer[], nodes: readonly RedisClientType[]) {
    this.ports = servers.map(({ port }) => port);
    this.#servers = servers;
    this.#nodes = nodes;
  }

  static async start(): Promise<RedisCluster> {
    const busPorts = [await freePort(), await freePort(), await freePort()];
    const servers = await Promise.all(
      busPorts.map((busPort) =>
        startRedis(["--cluster-enabled", "yes", "--cluster-port", String(busPort)]),
      ),
    );
    const nodes = servers.map(
      ({ port }) => createClient({ url: `redis://127.0.0.1:${port}` }) as RedisClientType,
    );
    const share = Math.ceil(SLOTS / nodes.length);
    for (const [at, node] of nodes.entries()) {
      await node.connect();
      const end = Math.min((at + 1) * share, SLOTS) - 1;
      await node.clusterAddSlotsRange({ start: at * share, end });
      await node.sendCommand(["CLUSTER", "SET-CONFIG-EPOCH", String(at + 1)]);
    }
    for (const [at, { port }] of servers.entries()) {
      const address = ["127.0.0.1", String(port), String(busPorts[at])];
      await nodes[0]!.sendCommand(["CLUSTER", "MEET", ...address]);
    }
    for (const node of nodes) {
      while (!/state:ok[^]*known_nodes:3/.test(await node.clusterInfo()));
    }
    return new RedisCluster(servers, nodes);
  }

  /**
   * Moves the slot of `key` to the next node, like `redis-cli --cluster reshard`, but one key at a
   * time in the order that `sorted` returns. Calls `between` after each key.
   */
  async moveSlotOf(
    key: string,
    sorted: (keys: string[]) => string[],
    between: () => Promise<void>,
  ): Promise<void> {
    const slot = await this.#nodes[0]!.clusterKeySlot(key);
    const ids = await Promise.all(this.#nodes.map((node) => node.clusterMyId()));
    const from = await this.#ownerOf(slot, ids);
    const to = (from + 1) % ids.length;
    const [source, target] = [this.#nodes[from]!, this.#nodes[to]!];
    const setSlot = (node: RedisClientType, ...state: string[]): Promise<unknown> =>
      node.sendCommand(["CLUSTER", "SETSLOT", String(slot), ...state]);
    await setSlot(target, "IMPORTING", ids[from]!);
    await setSlot(source, "MIGRATING", ids[to]!);
    for (;;) {
      const [next] = sorted(await source.clusterGetKeysInSlot(slot, 1_000));
      if (next === undefined) break;
      const address = ["127.0.0.1", String(this.ports[to])];
      await source.sendCommand(["MIGRATE", ...address, next, "0", "5000"]);
      await between();
    }
    for (const node of [target, source, ...this.#nodes]) await setSlot(node, "NODE", ids[to]!);
  }

  async stop(): Promise<void> {
    for (const node of this.#nodes) node.destroy();
    for (const server of this.#servers) await server.stop();
  }

  async #ownerOf(slot: number, ids: readonly string[]): Promise<number> {
    const ranges = await this.#nodes[0]!.clusterSlots();
    const owner = ranges.find(({ from, to }) => from <= slot && slot <= to)!;
    return ids.indexOf(owner.master.id);
  }
}
