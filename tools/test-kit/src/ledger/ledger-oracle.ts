import { Ledger } from "@quorate/replication/compliance";
import type { Committed, DurableState } from "@quorate/replication";

/** The longest ledger that any node has reported. Every node's ledger must be a prefix of it. */
export class LedgerOracle {
  readonly #lines: string[] = [];
  readonly #placeOf = new Map<string, number>();
  /** Commands whose session expired while their outcome was unknown. They may appear twice. */
  readonly #unsure = new Set<string>();

  get length(): number {
    return this.#lines.length;
  }

  /** Allows a duplicate of `command`, because the session that may have applied it has expired. */
  mayComeTwice(command: string): void {
    this.#unsure.add(command);
  }

  /**
   * Checks that `line`, which `node` has at the zero-based `place`, agrees with all other nodes.
   */
  show(node: string, place: number, line: string): void {
    const known = this.#lines[place];
    if (known === line) return;
    if (known !== undefined) {
      throw new Error(`${node} has "${line}" as line ${place}, and others have "${known}"`);
    }
    if (place > this.#lines.length) {
      throw new Error(`${node} has a line ${place}, but no node has line ${this.#lines.length}`);
    }
    const before = this.#placeOf.get(line);
    if (before !== undefined && !this.#unsure.has(line)) {
      throw new Error(`${node} applied "${line}" twice, as lines ${before} and ${place}`);
    }
    this.#lines.push(line);
    this.#placeOf.set(line, place);
  }

  /** Checks an acknowledgement that `command` became line `number` (one-based). */
  acknowledged(command: string, number: number): void {
    const line = this.#lines[number - 1];
    if (line === command) return;
    throw new Error(`"${command}" was acknowledged as line ${number}, which is "${line}"`);
  }
}

/** A ledger that reports each of its lines to the oracle. */
export class WatchedLedger extends Ledger {
  readonly #node: string;
  readonly #oracle: LedgerOracle;
  /** The log index and size of each command applied since this process started. */
  readonly #commands: { readonly index: number; readonly bytes: number }[] = [];

  constructor(node: string, oracle: LedgerOracle) {
    super();
    this.#node = node;
    this.#oracle = oracle;
  }

  override apply(entries: readonly Committed[]): Uint8Array[] {
    const from = this.lines.length;
    const results = super.apply(entries);
    for (const { index, command } of entries) {
      this.#commands.push({ index, bytes: command.length });
    }
    this.#show(from);
    return results;
  }

  /** The total size of the applied commands with a log index of `first` or higher. */
  bytesFrom(first: number): number {
    return this.#commands.reduce((sum, { index, bytes }) => sum + (index < first ? 0 : bytes), 0);
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await super.restore(chunks);
    this.#show(0);
  }

  protected showAll(): void {
    this.#show(0);
  }

  #show(from: number): void {
    for (let at = from; at < this.lines.length; at++) {
      this.#oracle.show(this.#node, at, this.lines[at]!);
    }
  }
}

/** The state of a durable ledger that survives a restart. */
export interface KeptLedger {
  readonly lines: readonly string[];
  readonly records: ReadonlyMap<string, Uint8Array>;
}

/** A ledger that persists its own lines, together with the log's records. */
export class DurableLedger extends WatchedLedger {
  readonly #records: Map<string, Uint8Array>;
  readonly durable: DurableState = {
    batch: (run) => run(),
    flush: async () => {},
    get: (name) => this.#records.get(name),
    set: (name, value) => void this.#records.set(name, new Uint8Array(value)),
    delete: (name) => void this.#records.delete(name),
    startingWith: (prefix) => [...this.#records].filter(([name]) => name.startsWith(prefix)),
  };

  constructor(node: string, oracle: LedgerOracle, kept: KeptLedger | undefined) {
    super(node, oracle);
    this.lines = [...(kept?.lines ?? [])];
    this.#records = new Map(kept?.records);
    this.showAll();
  }

  get kept(): KeptLedger {
    return { lines: this.lines, records: this.#records };
  }

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    await super.restore(chunks);
    this.#records.clear();
  }
}
