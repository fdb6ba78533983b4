/** One entry of a trace. */
export interface TraceEvent {
  readonly sequence: number;
  readonly atMs: number;
  /** The node on which the event happened, or an empty string for the simulation itself. */
  readonly node: string;
  readonly kind: string;
  /** The peer's name, a file path or free text. */
  readonly detail: string;
  /** `a` and `b` depend on `kind`: a length, a file position or a checksum. */
  readonly a: number;
  readonly b: number;
}

/** Minimum number of recent events retained per node, for failure reports. */
const RECENT_EVENTS_PER_NODE = 64;

/** The record of a run: a hash of all events, each node's recent events, and named counters. */
export class Trace {
  readonly #now: () => number;
  readonly #hash = new TraceHash();
  readonly #recent = new Map<string, TraceEvent[]>();
  readonly #counts = new Map<string, number>();
  #sequence = 0;

  constructor(now: () => number) {
    this.#now = now;
  }

  /** A hash of all events so far, as 16 hexadecimal digits. Identical runs have equal hashes. */
  get hash(): string {
    return this.#hash.digest();
  }

  /** The number of events recorded. */
  get length(): number {
    return this.#sequence;
  }

  /** Adds an event at the current time. See `TraceEvent` for the parameters. */
  record(node: string, kind: string, detail: string, a: number = 0, b: number = 0): void {
    const event = { sequence: this.#sequence++, atMs: this.#now(), node, kind, detail, a, b };
    this.#hash.addNumber(event.atMs);
    this.#hash.addString(node);
    this.#hash.addString(kind);
    this.#hash.addString(detail);
    this.#hash.addNumber(a);
    this.#hash.addNumber(b);
    this.#retain(event);
  }

  /** Increments a named counter. Counters are not part of the hash. */
  count(kind: string, by: number = 1): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + by);
  }

  /** The counters, sorted by name. */
  counts(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#counts].toSorted(([a], [b]) => (a < b ? -1 : 1)));
  }

  /** The recent events of all nodes, oldest first. */
  recent(): readonly TraceEvent[] {
    return [...this.#recent.values()].flat().toSorted((a, b) => a.sequence - b.sequence);
  }

  #retain(event: TraceEvent): void {
    const events = this.#recent.get(event.node);
    if (!events) this.#recent.set(event.node, [event]);
    else if (events.push(event) >= 2 * RECENT_EVENTS_PER_NODE)
      events.splice(0, RECENT_EVENTS_PER_NODE);
  }
}

/** An order-sensitive, incremental 64-bit hash of numbers and strings. */
class TraceHash {
  readonly #float = new Float64Array(1);
  readonly #words = new Int32Array(this.#float.buffer);
  #high = 0x9e3779b9 | 0;
  #low = 0x243f6a88 | 0;

  addNumber(value: number): void {
    this.#float[0] = value;
    this.#mix(this.#words[0]!);
    this.#mix(this.#words[1]!);
  }

  addString(text: string): void {
    let hash = text.length;
    for (let at = 0; at < text.length; at++)
      hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
    this.#mix(hash);
  }

  /** 16 hexadecimal digits. */
  digest(): string {
    return hex(this.#high) + hex(this.#low);
  }

  // Two lanes of MurmurHash3's block step with different constants.
  #mix(word: number): void {
    const high = this.#high ^ Math.imul(word, 0xcc9e2d51);
    this.#high = (Math.imul((high << 13) | (high >>> 19), 5) + 0xe6546b64) | 0;
    const low = this.#low ^ Math.imul(word, 0x1b873593);
    this.#low = (Math.imul((low << 15) | (low >>> 17), 9) + 0x561ccd1b) | 0;
  }
}

function hex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
