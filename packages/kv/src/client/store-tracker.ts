import { Listeners } from "@quorate/runtime/internal";
import { historyOf, type StoreIdentity, storeIdOf } from "../protocol/store-identity.ts";

/** Whether two values of `history` are the same, whose log may have got its first ID in between. */
export function isSameHistory(earlier: string, later: string): boolean {
  return earlier.startsWith("/") ? later.endsWith(earlier) : later === earlier;
}

/** Tracks the identity that nodes report, to detect a wiped, restored or recovered store. */
export class StoreTracker {
  readonly #replaced = new Listeners();
  #clusterId = "";
  #era: number | undefined;
  #id: string | undefined;
  #history: string | undefined;
  #generation = 0;
  #revision = 0;

  /** See `ExtendedKvClient.storeId`. */
  get id(): string | undefined {
    return this.#id;
  }

  /** See `ExtendedKvClient.history`. */
  get history(): string | undefined {
    return this.#history;
  }

  /** The number of replacements seen so far. */
  get generation(): number {
    return this.#generation;
  }

  /** The store's revision in the latest report. */
  get revision(): number {
    return this.#revision;
  }

  onReplaced(listener: () => void): () => void {
    return this.#replaced.add(listener);
  }

  observe(identity: StoreIdentity): void {
    const { clusterId, era, revision } = identity;
    this.#revision = revision;
    this.#id = storeIdOf(identity);
    if (era === this.#era && (clusterId === "" || clusterId === this.#clusterId)) return;
    // An upgraded cluster gets its ID while it runs, so a missing ID matches any other.
    const isOtherCluster =
      clusterId !== "" && this.#clusterId !== "" && clusterId !== this.#clusterId;
    const isOtherEra = this.#era !== undefined && era !== this.#era;
    this.#clusterId = clusterId;
    this.#era = era;
    this.#history = historyOf(identity);
    if (!isOtherCluster && !isOtherEra) return;
    this.#generation++;
    this.#replaced.emit();
  }
}
