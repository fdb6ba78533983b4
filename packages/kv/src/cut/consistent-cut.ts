import { type Clock, pause, systemClock } from "@quorate/runtime";
import { is, type Rule } from "@quorate/runtime/options/internal";
import type { ExtendedKvClient } from "../client/kv-client.ts";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import { KvError, validate } from "../kv-error.ts";
import { MAX_HOLD_MS } from "./write-gate.ts";

/** Limit of the first hold. It doubles with each attempt. */
const FIRST_HOLD_MS = 125;

/** The revision of each store, by name. */
export type Revisions = ReadonlyMap<string, number>;

/** Options for `consistentCut`. */
export interface CutOptions<T> {
  /**
   * Reads other state that belongs to the cut, while no store changes. It may be called several
   * times, and should take only one round trip, because writes wait for it.
   */
  readonly during?: (revisions: Revisions) => Promise<T>;
  /** No attempt starts after this many ms. @default 30_000 */
  readonly timeoutMs?: number;
}

/** The result of `consistentCut`. */
export interface Cut<T> {
  readonly revisions: Revisions;
  /** The result of the last call of `during`, throughout which the stores had these revisions. */
  readonly captured: T;
}

type CutStore = Pick<ExtendedKvClient, "range" | "holdWrites">;

const STORES: Rule = {
  expected: "a Map of clients from createKvClient",
  accepts: (value) =>
    value instanceof Map &&
    [...value.values()].every(is.object("a client", ["range", "holdWrites"]).accepts),
};

/**
 * Returns revisions that all `stores` had at the same instant. Restoring each store to its revision
 * gives a state that really existed, as if all stores had lost power together.
 *
 * The revisions are read until two consecutive rounds agree. Busy stores delay their writes until
 * then, usually for a few round trips and at most for 500 ms at a time.
 *
 * @throws {KvError} `unavailable` if a store cannot be read or keeps changing; `invalid-option`.
 */
export async function consistentCut<T = undefined>(
  stores: ReadonlyMap<string, CutStore>,
  options?: CutOptions<T>,
  dependencies?: { readonly clock?: Clock },
): Promise<Cut<T>> {
  validate.argument("stores", stores, STORES);
  const { clock = systemClock } = validate.options(
    "consistentCut",
    dependencies,
    ENVIRONMENT_RULES,
  );
  const { during, timeoutMs = 30_000 } = validate.options("consistentCut", options, {
    during: is.function,
    timeoutMs: is.positiveNumber,
  });
  const readUntilStable = async (untilMs: number): Promise<Cut<T> | undefined> => {
    let revisions = await readRevisions(stores);
    do {
      const captured = (await during?.(revisions)) as T;
      const again = await readRevisions(stores);
      // Revisions never decrease, so each store had its revision from its first read to its second.
      // All of those intervals include the time between the two rounds.
      if (areEqual(revisions, again)) return { revisions, captured };
      revisions = again;
    } while (clock.now() < untilMs);
    return undefined;
  };
  const deadlineMs = clock.now() + timeoutMs;
  for (let holdMs = FIRST_HOLD_MS; ; holdMs = Math.min(2 * holdMs, MAX_HOLD_MS)) {
    // Try without a hold first. An unavailable store fails here, and never delays the others.
    const idle = await readUntilStable(clock.now());
    if (idle) return idle;
    for (const store of stores.values()) store.holdWrites(holdMs);
    try {
      const held = await readUntilStable(clock.now() + holdMs);
      if (held) return held;
    } finally {
      for (const store of stores.values()) store.holdWrites(0);
    }
    if (clock.now() >= deadlineMs) {
      throw new KvError(
        "unavailable",
        `found no consistent cut in ${timeoutMs} ms: the stores kept changing although their ` +
          "writes were held. The nodes are overloaded, or run a release that cannot hold writes",
      );
    }
    // Let the delayed writes finish.
    await pause(clock, holdMs);
  }
}

async function readRevisions(stores: ReadonlyMap<string, CutStore>): Promise<Revisions> {
  const reads = [...stores].map(async ([name, store]) => {
    const { revision } = await store.range({ key: "\0", rangeEnd: "" }, { countOnly: true });
    return [name, revision] as const;
  });
  return new Map(await Promise.all(reads));
}

function areEqual(first: Revisions, second: Revisions): boolean {
  return [...first].every(([name, revision]) => second.get(name) === revision);
}
