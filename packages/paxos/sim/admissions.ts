import { integerBetween, pause } from "@quorate/runtime";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import type { NodeEnvironment, SwarmContext } from "@quorate/simulation";
import type { Identity } from "../src/core/identity.ts";
import {
  createRegisterNode,
  LogRegisterStorage,
  type RegisterNode,
} from "../src/register/index.ts";
import type { IdentityStorage } from "../src/storage/identity-record.ts";

/**
 * Chooses each start's `bootstrap`, and swaps directories. Checks that only one disk per name is
 * ever admitted, and that an intact node keeps its vote.
 */
export class Admissions {
  readonly #context: SwarmContext<RegisterNode>;
  readonly #durable = new Map<string, Identity>();
  readonly #admitted = new Map<string, number>();
  /** The only node that gets a wrong directory in this run. */
  #swapped: string | undefined;

  constructor(context: SwarmContext<RegisterNode>) {
    this.#context = context;
  }

  /** Leaves `bootstrap: true` on where that is safe: if all peers know the first disk. */
  options(name: string): { readonly bootstrap?: true } {
    const { swarm, world } = this.#context;
    const { damaged } = world.faultAtlas;
    const first = this.#admitted.get(name);
    const knows = (peer: string): boolean =>
      first !== undefined && this.#durable.get(peer)?.admission?.peers.get(name) === first;
    const isFirstDisk = !damaged.has(name) || !this.#durable.has(name);
    const isSafe = isFirstDisk || swarm.names.every((peer) => peer === name || knows(peer));
    return isSafe ? { bootstrap: true } : {};
  }

  /**
   * Sometimes runs a node on the directory of another cluster before it gets its own. Its peers must
   * be intact and have their cluster ID, because a node without one adopts the first that it meets.
   */
  async swapDirectory({ name, clock, random, transport }: NodeEnvironment): Promise<void> {
    const { swarm, world } = this.#context;
    const peers = swarm.names.filter((peer) => peer !== name);
    const isReady = (peer: string): boolean =>
      !world.faultAtlas.damaged.has(peer) &&
      this.#durable.get(peer)?.admission?.clusterId !== undefined &&
      this.#durable.get(peer)?.admission?.peers.has(name) === true;
    if (name !== (this.#swapped ?? name) || !peers.every(isReady) || random.next() < 0.3) return;
    this.#swapped = name;
    const options = { directory: "/other", members: swarm.names };
    const storage = new LogRegisterStorage(
      { ...options, nodeId: name, segmentBytes: 8_192 },
      new MemoryFileSystem(),
      random,
    );
    const { identity } = await storage.load();
    const admission = {
      stage: "admitted",
      peers: new Map(peers.map((peer, at) => [peer, at + 1])),
      clusterId: random.next() < 0.5 ? 1 : undefined,
    } as const;
    await storage.saveIdentity({ ...identity, votes: true, admission });
    await storage.close();
    await using node = createRegisterNode(
      { ...options, drainTimeoutMs: 0 },
      { transport, storage, clock, random },
    );
    node.onFailure((error) => error.code === "wrong-directory" || world.fail(error));
    await node.start();
    const written = node.set("stray", Uint8Array.of(1));
    await pause(clock, integerBetween(random, 0, 1_000));
    await node.stop();
    if ((await written).kind !== "committed") return;
    world.fail(new Error(`${name} committed a write on the directory of another cluster`));
  }

  observe(storage: LogRegisterStorage): IdentityStorage {
    return {
      saveIdentity: async (identity) => {
        await storage.saveIdentity(identity);
        const { node, storageId, admission } = identity;
        this.#durable.set(node, identity);
        if (admission?.stage === "fixed" && !this.#context.world.faultAtlas.damaged.has(node)) {
          this.#context.world.fail(new Error(`${node} lost its vote, but not its data`));
        }
        if (admission?.stage !== "admitted") return;
        if ((this.#admitted.get(node) ?? storageId) !== storageId) {
          this.#context.world.fail(new Error(`${node} was admitted again after losing its data`));
        }
        this.#admitted.set(node, storageId);
      },
    };
  }
}
