import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { type KetamaClient, KetamaPlacement } from "./core/ketama.ts";
import type { Locator } from "./locator.ts";
import { nodeInfos } from "./node.ts";
import { locatorParts, SET_RULES, type SetOptions } from "./options.ts";
import { PlacedLocator } from "./placed-locator.ts";
import { validate } from "./validate.ts";

export interface KetamaOptions extends SetOptions {
  /**
   * The client library to match. They treat names and round weights differently.
   *
   * - `libmemcached`: libmemcached with `MEMCACHED_BEHAVIOR_KETAMA_WEIGHTED`, including PHP, Python
   *   and Ruby clients built on it. Names are `host:port`; port 11211 is dropped before hashing.
   * - `libketama`: Last.fm's original library. Names are hashed unchanged.
   * - `hashring`: the npm package hashring with its default options. Names are hashed unchanged.
   *
   * @default "libmemcached"
   */
  readonly client?: KetamaClient;
}

const RULES: OptionRules<KetamaOptions> = {
  ...SET_RULES,
  client: is.oneOf("libmemcached", "libketama", "hashring"),
};

/**
 * Creates a ketama ring that chooses the same server as memcached clients, so that programs in
 * different languages can share a cache. Weights must be integers.
 *
 * A node's points depend on all weights, so a change can also move keys between unaffected nodes.
 * If you do not need to match another client, use `createRing`.
 *
 * @throws {ConsistentHashingError} `invalid-option`, `invalid-node`, `invalid-weight`,
 * `duplicate-node`, `full`
 */
export function createKetama(options: KetamaOptions = {}): Locator {
  const { nodes = [], client = "libmemcached" } = validate.options("createKetama", options, RULES);
  const parts = locatorParts(
    "ketama",
    "md5",
    0,
    { client },
    (members) => new KetamaPlacement(members, client),
  );
  return new PlacedLocator(parts, nodeInfos(nodes));
}
