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

  forQueue(queue: string): string[] {
    const writers = `${this.#base}writers:${queue}`;
    return [this.deadlines, this.#order(queue), this.#entries(queue), writers];
  }

  forPlace(queue: string, sessionId: string): string[] {
    const keys = this.forQueue(queue);
    keys.push(this.#places(sessionId), this.#refused(sessionId), `${this.#base}token`);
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

  #refused(sessionId: string): string {
    return `${this.#base}refused:${sessionId}`;
  }
}
