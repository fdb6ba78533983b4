import type { ContenderKey, Departure } from "../store/coordination-store.ts";

/**
 * The names of a store's keys. The package's DESIGN.md describes their contents.
 * Processes of different versions share these keys, so neither names nor contents may change.
 *
 * Every name starts with the same hash tag, which puts all keys in one slot of a cluster. A script
 * receives every key that it accesses in `KEYS`. While the slot migrates, a node that has only some
 * of them rejects the script with `TRYAGAIN`. Otherwise the script would mistake a key that has
 * already moved for a free lock.
 */
export class RedisKeys {
  readonly #base: string;
  /** The sorted set of all sessions. It is the first key of most scripts. */
  readonly deadlines: string;

  constructor(prefix: string) {
    this.#base = `{${prefix}}:`;
    this.deadlines = `${this.#base}deadlines`;
  }

  forRenewal(sessionId: string): string[] {
    return [this.deadlines, `${this.#base}session:${sessionId}`, this.#places(sessionId)];
  }

  forSession(sessionId: string): string[] {
    return [...this.forRenewal(sessionId), this.#refused(sessionId)];
  }

  forQueue(queue: string, index: "writers" | "permits" = "writers"): string[] {
    return [
      this.deadlines,
      this.#order(queue),
      this.#entries(queue),
      `${this.#base}${index}:${queue}`,
    ];
  }

  /**
   * For places of one session. The first queue gets all keys of `forQueue`, and the others only
   * their order and entries. Scripts find keys by position, so the sequence is fixed.
   */
  forJoin(places: readonly ContenderKey[], totalPermits: number): string[] {
    const { queue, sessionId } = places[0]!;
    const keys = this.forQueue(queue, totalPermits > 1 ? "permits" : "writers");
    keys.push(this.#places(sessionId), this.#refused(sessionId), `${this.#base}token`);
    for (const other of places.slice(1))
      keys.push(this.#order(other.queue), this.#entries(other.queue));
    return keys;
  }

  forLeave(departures: readonly Departure[]): string[] {
    const { sessionId } = departures[0]!.place;
    const keys = [this.deadlines, this.#places(sessionId), this.#refused(sessionId)];
    for (const { place } of departures)
      keys.push(this.#order(place.queue), this.#entries(place.queue));
    return keys;
  }

  record(queue: string): string {
    return `${this.#base}record:${queue}`;
  }

  #order(queue: string): string {
    return `${this.#base}order:${queue}`;
  }

  #entries(queue: string): string {
    return `${this.#base}entries:${queue}`;
  }

  #places(sessionId: string): string {
    return `${this.#base}places:${sessionId}`;
  }

  /** The set of places that were left without a token. Later joins of them are refused. */
  #refused(sessionId: string): string {
    return `${this.#base}refused:${sessionId}`;
  }
}
