import {
  type Command,
  type CommandResult,
  decodeResult,
  encodeCommand,
  type KeyRange,
  type KeyValue,
  KvError,
  KvStateMachine,
  type KvWatch,
  type Operation,
  put,
  type WatchBatch,
} from "@quorate/kv";
import type { SimulatedLink } from "@quorate/test-kit/simulated-link";
import type { Ownership } from "../src/core/ownership.ts";
import type { GroupKv } from "../src/index.ts";
import { ALL_RECORDS, decodeRecord } from "../src/records.ts";

/** Caps every read that has a limit, so that a few keys span pages and change between them. */
const MAX_PAGE_KEYS = 2;
/** More than a run writes, so that only `fill` makes a store full. */
const QUOTA_BYTES = 1_500_000;
const OVERSIZED = new Uint8Array(QUOTA_BYTES);

/** A store without replicas: the real state machine, applying one command at a time. */
export class SimulatedGroup {
  readonly #name: string;
  readonly #machine = new KvStateMachine({ quotaBytes: QUOTA_BYTES });
  readonly #changes: WatchBatch[] = [];
  readonly #onWrite: () => void;
  #index = 0;

  constructor(name: string, onWrite: () => void) {
    this.#name = name;
    this.#onWrite = onWrite;
    this.#machine.listen({
      committed: (revision, entries) => {
        const events = entries.map((entry) => ({
          kind: entry.version === 0 ? ("delete" as const) : ("put" as const),
          kv: {
            ...entry,
            key: Buffer.from(entry.key, "latin1"),
            value: Buffer.from(entry.value, "latin1"),
          },
          prevKv: undefined,
        }));
        this.#changes.push({ revision, events, isFragment: false });
      },
    });
  }

  /** Applies a command directly, without a network. */
  apply(command: Command): CommandResult {
    const [result] = this.#machine.apply([
      { index: ++this.#index, command: encodeCommand(command) },
    ]);
    this.#onWrite();
    return decodeResult(result!);
  }

  /** Raises the quota alarm, so that puts are rejected until `disarm`. */
  fill(): void {
    this.apply(put("oversized", OVERSIZED));
  }

  entries(keys: KeyRange): readonly KeyValue[] {
    const result = this.#query({ kind: "range", ...keys });
    if (result.kind !== "range") throw new Error(`${this.#name} responded with ${result.kind}`);
    return result.kvs;
  }

  records(): Ownership[] {
    return this.entries(ALL_RECORDS).map((stored) => decodeRecord(this.#name, stored));
  }

  /** Returns a client whose calls go over `link`. */
  client(link: SimulatedLink): GroupKv {
    const read = async (operation: Operation): Promise<never> => {
      const result = await link.call(() => this.#query(operation)).catch(() => undefined);
      if (!result) throw new KvError("unavailable", "no node responded to the read in time");
      if (result.kind === "refused") throw new KvError(result.code, "the read was rejected");
      return result as never;
    };
    const write = async (command: Command): Promise<never> => {
      const result = await link.call(() => this.apply(command)).catch(() => undefined);
      if (!result) return { kind: "unknown", reason: "timeout" } as never;
      if (result.kind === "refused") return { kind: "rejected", reason: result.code } as never;
      return { kind: "committed", index: this.#index, result } as never;
    };
    return {
      range: (keys, options = {}) => {
        const limit = Math.min(options.limit ?? 0, MAX_PAGE_KEYS);
        return read({ kind: "range", ...keys, ...options, limit });
      },
      read: (transaction) => read({ kind: "transaction", ...transaction }),
      transaction: (transaction) => write({ kind: "transaction", ...transaction }),
      compact: (revision) => write({ kind: "compact", revision }),
      disarm: () => write({ kind: "disarm" }),
      watch: (_keys, { startRevision = 0 } = {}) => this.#watch(link, startRevision),
    };
  }

  #query(operation: Operation): CommandResult {
    return decodeResult(this.#machine.query(encodeCommand(operation)));
  }

  #watch(link: SimulatedLink, startRevision: number): KvWatch {
    let position = this.#changes.findIndex(({ revision }) => revision >= startRevision);
    if (position < 0) position = this.#changes.length;
    let isClosed = false;
    const next = async (): Promise<IteratorResult<WatchBatch>> => {
      for (;;) {
        await link.pass();
        if (isClosed) return { value: undefined, done: true };
        if (position < this.#changes.length) return { value: this.#changes[position++]! };
      }
    };
    const close = async (): Promise<IteratorResult<WatchBatch>> => {
      isClosed = true;
      return { value: undefined, done: true };
    };
    const watch = { next, return: close, [Symbol.asyncIterator]: () => watch };
    return watch as unknown as KvWatch;
  }
}
