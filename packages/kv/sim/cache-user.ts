import { type Clock, pause, pick, type Random } from "@quorate/runtime";
import { SHARED_PREFIX } from "@quorate/test-kit/key-ring";
import { type ExtendedKvClient, type KvCache, KvError, utf8 } from "../src/index.ts";
import { LIST_PREFIX } from "./list-user.ts";
import { textOf, type WatchOracle } from "./watch-oracle.ts";

interface CacheUserWorld {
  readonly oracle: WatchOracle;
  readonly cover: (
    name: "cache changes" | "cache reloads" | "cache syncs" | "caches stale",
  ) => void;
}

const CHECK_INTERVAL_MS = 150;
const SYNC_PROBABILITY = 0.03;

/**
 * Holds a cache for the whole run. Its view must always equal the store at its revision, its change
 * events must add up to that view, and `fresh` and `sync` must keep their promises.
 */
export class CacheUser {
  readonly #kv: ExtendedKvClient;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #world: CacheUserWorld;
  readonly #prefix: string;
  readonly #staleAfterMs: number;
  /** The store's revision at earlier times on this user's clock, oldest first. */
  readonly #samples: { readonly atMs: number; readonly revision: number }[] = [];
  #until = Infinity;

  constructor(
    kv: ExtendedKvClient,
    { clock, random }: { readonly clock: Clock; readonly random: Random },
    world: CacheUserWorld,
  ) {
    this.#kv = kv;
    this.#clock = clock;
    this.#random = random;
    this.#world = world;
    this.#prefix = pick(random, ["", SHARED_PREFIX, LIST_PREFIX]);
    this.#staleAfterMs = pick(random, [900, 3_000]);
  }

  /** Resolves when the cache has reached the revision passed to `catchUp`. */
  async run(): Promise<void> {
    const errors: unknown[] = [];
    const cache = await this.#open((error) => errors.push(error));
    const mirror = cache.getStrings();
    cache.onState((state) => state !== "fresh" && this.#world.cover("caches stale"));
    cache.onChange(({ events, isReload }) => {
      this.#world.cover(isReload ? "cache reloads" : "cache changes");
      for (const { kind, kv } of events) {
        if (kind === "put") mirror.set(utf8(kv.key), utf8(kv.value));
        else mirror.delete(utf8(kv.key));
      }
      this.#checkView(cache, mirror);
    });
    do {
      await pause(this.#clock, CHECK_INTERVAL_MS);
      if (this.#random.next() < SYNC_PROBABILITY) await this.#checkSync(cache);
      if (errors.length > 0) throw errors[0];
      this.#checkFreshness(cache);
    } while (cache.revision < this.#until);
    this.#checkView(cache, mirror);
    await this.#kv.stop();
  }

  catchUp(revision: number): void {
    this.#until = revision;
  }

  async #open(onError: (error: unknown) => void): Promise<KvCache> {
    for (;;) {
      try {
        return await this.#kv.cache(this.#prefix, { staleAfterMs: this.#staleAfterMs, onError });
      } catch (error) {
        rethrowUnless(error, ["unavailable", "compacted"]);
      }
    }
  }

  #checkView(cache: KvCache, mirror: ReadonlyMap<string, string>): void {
    const entries = cache.entries().map((kv) => ({ ...kv, ...textOf(kv) }));
    this.#world.oracle.checkState("the cache", cache.revision, entries, this.#prefix);
    const isSame = [...mirror].every(([key, value]) => cache.getString(key) === value);
    if (isSame && mirror.size === cache.size) return;
    throw new Error(`the cache's events do not add up to its view at revision ${cache.revision}`);
  }

  #checkFreshness(cache: KvCache): void {
    const nowMs = this.#clock.now();
    this.#samples.push({ atMs: nowMs, revision: this.#world.oracle.revision });
    const old = this.#samples.findLast(({ atMs }) => atMs < nowMs - this.#staleAfterMs);
    if (cache.isStale || !old || cache.revision >= old.revision) return;
    const missed = `revision ${old.revision} from ${nowMs - old.atMs} ms ago`;
    throw new Error(`the cache is fresh at revision ${cache.revision}, but is missing ${missed}`);
  }

  async #checkSync(cache: KvCache): Promise<void> {
    const { revision } = this.#world.oracle;
    try {
      await cache.sync();
    } catch (error) {
      return rethrowUnless(error, ["unavailable"]);
    }
    this.#world.cover("cache syncs");
    if (cache.revision >= revision) return;
    throw new Error(`sync resolved at revision ${cache.revision}, before ${revision}`);
  }
}

function rethrowUnless(error: unknown, codes: readonly string[]): void {
  if (!(error instanceof KvError && codes.includes(error.code))) throw error;
}
