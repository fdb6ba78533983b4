/**
 * The keys that the clients of a workload share. A write with an unknown outcome stays open in the
 * history forever, and checking is exponential in the open writes of one key. A key is therefore
 * replaced by a fresh one after `maxUnknown` of them.
 */
export class KeyRing {
  readonly #maxUnknown: number;
  readonly #names: string[];
  readonly #unknown = new Map<string, number>();
  #made = 0;

  constructor(size: number, maxUnknown: number) {
    this.#maxUnknown = maxUnknown;
    this.#names = Array.from({ length: size }, () => this.#fresh());
  }

  /** The keys currently in use. */
  get names(): readonly string[] {
    return this.#names;
  }

  /** Records a write with an unknown outcome. Returns whether that retired the key. */
  noteUnknown(name: string): boolean {
    const unknown = (this.#unknown.get(name) ?? 0) + 1;
    this.#unknown.set(name, unknown);
    const place = this.#names.indexOf(name);
    if (place === -1 || unknown < this.#maxUnknown) return false;
    this.#names[place] = this.#fresh();
    return true;
  }

  #fresh(): string {
    return `${SHARED_PREFIX}${this.#made++}`;
  }
}

/** The prefix of all shared keys, including retired ones. */
export const SHARED_PREFIX = "shared/";
