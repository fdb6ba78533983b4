import type { SwarmContext } from "@quorate/simulation";
import type { Identity } from "../src/core/identity.ts";
import type { LogRegisterStorage, RegisterNode } from "../src/register/index.ts";
import type { IdentityStorage } from "../src/storage/identity-record.ts";

/** Chooses each start's `bootstrap`, and checks that only one disk per name is ever admitted. */
export class Admissions {
  readonly #context: SwarmContext<RegisterNode>;
  readonly #durable = new Map<string, Identity>();
  readonly #admitted = new Map<string, number>();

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

  observe(storage: LogRegisterStorage): IdentityStorage {
    return {
      saveIdentity: async (identity) => {
        await storage.saveIdentity(identity);
        const { node, storageId, admission } = identity;
        this.#durable.set(node, identity);
        if (admission?.stage !== "admitted") return;
        if ((this.#admitted.get(node) ?? storageId) !== storageId) {
          this.#context.world.fail(new Error(`${node} was admitted again after losing its data`));
        }
        this.#admitted.set(node, storageId);
      },
    };
  }
}
