import { put, remove, utf8, value, version } from "@quorate/kv";
import { pick } from "@quorate/runtime";
import { checkLists, type ListTransaction } from "@quorate/test-kit/list-append";
import type { SimulatedLink } from "@quorate/test-kit/simulated-link";
import { userKeys } from "../src/keys.ts";
import { GROUPS, KEYS, TIMEOUT_MS, type World } from "./world.ts";

const UNKNOWN = { kind: "unknown" } as const;
/** Allows for the latency of a last request, because simulated clients ignore their timeouts. */
const TIMEOUT_SLACK_MS = 500;
const LEASE = 7;

/** The workloads of the users, and the data that they expect at the end. */
export class Users {
  readonly history: ListTransaction[] = [];
  /** Whether a key must exist. Keys whose last write has an unknown outcome are omitted. */
  readonly #mustExist = new Map<string, boolean>();
  readonly #world: World;
  #nextId = 0;

  constructor(world: World) {
    this.#world = world;
  }

  /** Reads lists and appends to them with compare-and-set. */
  async append(name: string, link: SimulatedLink): Promise<void> {
    const world = this.#world;
    const { clock } = world;
    const db = world.db(link);
    while (!world.isHealed && !link.isDead) {
      const key = pick(world.random, KEYS);
      const beganAt = clock.now();
      const stored = await db.get(key).catch(() => null);
      if (link.pausedUntilMs === 0 && clock.now() - beganAt > TIMEOUT_MS + TIMEOUT_SLACK_MS) {
        world.fail(`a read took ${clock.now() - beganAt} ms`);
      }
      if (stored === null) continue;
      const list = stored ? utf8(stored).split(",") : [];
      const reads = { [key]: list };
      const element = `${name}-${++this.#nextId}`;
      this.history.push({
        name: `${element}-read`,
        reads,
        appends: {},
        beganAt,
        doneAt: clock.now(),
      });
      await world.sleep(50);
      // The append is recorded first, because the process may crash before it learns the outcome.
      const pending = { name: element, beganAt: clock.now(), doneAt: undefined };
      const entry = { ...pending, reads, appends: { [key]: element } };
      const at = this.history.push(entry) - 1;
      const outcome = await db
        .transaction({
          compares: [stored ? value(key, "=", stored) : version(key, "=", 0)],
          success: [put(key, [...list, element].join())],
          failure: [],
        })
        .catch(() => UNKNOWN);
      world.trace.record(name, outcome.kind, `${element} to ${key}`);
      if (outcome.kind === "unknown") world.cover("unknown");
      else if (outcome.kind === "committed" && outcome.result.succeeded) {
        world.cover("appended");
        this.history[at] = { ...entry, doneAt: clock.now() };
      } else this.history[at] = { ...pending, reads: {}, appends: {} };
    }
  }

  /** Puts several new keys concurrently, deletes some, and deletes ranges of reserved keys. */
  async putAndDelete(): Promise<void> {
    const world = this.#world;
    const db = world.db(world.link());
    const putOne = async (key: string): Promise<number | undefined> => {
      const outcome = await db.put(key, key).catch(() => UNKNOWN);
      if (outcome.kind !== "unknown") this.#mustExist.set(key, outcome.kind === "committed");
      return outcome.kind === "committed" ? outcome.result.revision : undefined;
    };
    for (let round = 0; !world.isHealed; round++) {
      const keys = [1, 2, 3].map((at) => `${pick(world.random, KEYS)}/${round}/${at}`);
      const [first, ...others] = await Promise.all(keys.map(putOne));
      if (first !== undefined && others.includes(first)) world.cover("batched");
      await world.sleep(1_000);
      const belowUsers = [remove({ key: "\0", rangeEnd: "0" })];
      await db.transaction({ compares: [], success: belowUsers, failure: [] }).catch(() => {});
      const existing = [...this.#mustExist].filter(([key, exists]) => exists && /\d$/.test(key));
      if (existing.length === 0) continue;
      const [key] = pick(world.random, existing);
      this.#mustExist.delete(key);
      const outcome = await db.delete(key).catch(() => UNKNOWN);
      if (outcome.kind !== "unknown") this.#mustExist.set(key, outcome.kind !== "committed");
      if (outcome.kind === "committed") world.cover("deleted");
    }
  }

  /** Puts keys with a lease and revokes it later. No move may let such a key survive. */
  async lease(): Promise<void> {
    const world = this.#world;
    const db = world.db(world.link());
    while (!world.isHealed) {
      const key = `${pick(world.random, KEYS)}/leased`;
      this.#mustExist.set(key, false);
      for (const group of world.groups.values()) {
        group.apply({ kind: "grant-lease", lease: LEASE, ttlSeconds: 60 });
      }
      const success = [put(key, "held", { lease: LEASE })];
      const outcome = await db.transaction({ compares: [], success, failure: [] });
      if (outcome.kind === "committed") world.cover("leased");
      await world.sleep(4_000);
      for (const group of world.groups.values())
        group.apply({ kind: "revoke-lease", lease: LEASE });
      await world.sleep(2_000);
    }
  }

  /**
   * Writes keys directly to a store that serves no range. One of them also exists in the key space
   * with another value. Returns a function that checks that this one was spared, and removes it.
   */
  addStrays(owner: string): () => void {
    const world = this.#world;
    const others = GROUPS.filter((name) => name !== owner);
    const store = world.group(pick(world.random, others));
    for (const key of KEYS.map((prefix) => `${prefix}/stray`)) {
      store.apply(put(key, key));
      this.#mustExist.set(key, true);
    }
    if (world.random.next() < 0.5) return () => {};
    world.group(owner).apply(put("z", "served"));
    store.apply(put("z", "stray"));
    return () => {
      const [stray] = store.entries(userKeys({ start: "z", end: "" }));
      if (!stray || utf8(stray.value) !== "stray") world.fail("a key was deleted but not adopted");
      store.apply(remove("z"));
    };
  }

  /** @throws If the final contents contradict an acknowledged operation. */
  check(contents: ReadonlyMap<string, string>): void {
    const lists = [...contents].filter(([key]) => KEYS.includes(key));
    checkLists(this.history, new Map(lists.map(([key, list]) => [key, list.split(",")])));
    for (const [key, mustExist] of this.#mustExist) {
      if (contents.has(key) === mustExist) continue;
      throw new Error(`${key} ${mustExist ? "is lost" : "exists but was rejected or deleted"}`);
    }
  }
}
