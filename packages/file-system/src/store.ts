import {
  type Compare,
  type KeyRange,
  type KeyValue,
  type KvClient,
  KvError,
  modRevision,
  type Operation,
  put,
  range,
  remove,
  scan,
  utf8,
  version,
  withPrefix,
} from "@quorate/kv";
import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { Entry, Unused } from "./core/entries.ts";
import type { Block, Member } from "./core/placement.ts";
import { DfsError, requireWhole } from "./dfs-error.ts";

/** The same for all nodes and clients of a file system. */
export interface SharedOptions {
  /** What its keys in the store begin with. @default "fs/" */
  readonly prefix?: string;
  /** For so long a storage node may take to answer. @default 10_000 */
  readonly timeoutMs?: number;
  /** For so long the blocks of a removed file stay for its readers, and those of a silent writer for him. @default 600_000 */
  readonly graceMs?: number;
}

export interface Dependencies {
  /** Where the names are. */
  readonly kv: Pick<KvClient, "range" | "read" | "transaction">;
  /** Reaches all storage nodes by their names. The caller starts and stops it. */
  readonly transport: Transport;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

/** What is to be freed: all in a folder, and blocks. */
export interface Trash {
  readonly folder?: string | undefined;
  readonly unused: readonly Unused[];
}

/** A record as it was read. */
export interface Row<T> {
  readonly name: string;
  readonly value: T;
  /** Of its last change; 0 where there is none. */
  readonly revision: number;
  /** Holds as long as it is unchanged. */
  readonly isSame: Compare;
}

/** Records of one kind, as JSON. */
export class Table<T> {
  readonly #kv: Dependencies["kv"];
  readonly #prefix: string;

  constructor(kv: Dependencies["kv"], prefix: string) {
    this.#kv = kv;
    this.#prefix = prefix;
  }

  put(name: string, value: T): Operation {
    return put(this.#prefix + name, JSON.stringify(value));
  }

  remove(name: string): Operation {
    return remove(this.#prefix + name);
  }

  has(name: string): Compare {
    return version(this.#prefix + name, ">", 0);
  }

  lacks(name: string): Compare {
    return version(this.#prefix + name, "=", 0);
  }

  lacksAll(prefix: string): Compare {
    return version(this.#keys(prefix), "=", 0);
  }

  async get(name: string): Promise<Row<T | undefined>> {
    return (await this.getAll([name]))[0]!;
  }

  /** As they all were at one moment. */
  async getAll(names: readonly string[]): Promise<Row<T | undefined>[]> {
    const success = names.map((name) => range(this.#prefix + name));
    const { results } = await this.#kv
      .read({ compares: [], success, failure: [] })
      .catch(unavailable);
    return results.map((result, at) =>
      this.#rowOf(names[at]!, result.kind === "range" ? result.kvs[0] : undefined),
    );
  }

  /** Those whose names begin so, from one on, page by page. */
  async *all(prefix: string = "", from: string = prefix): AsyncGenerator<Row<T>> {
    try {
      for await (const found of scan(this.#kv, this.#keys(prefix, from))) {
        yield this.#rowOf(utf8(found.key).slice(this.#prefix.length), found) as Row<T>;
      }
    } catch (error) {
      unavailable(error);
    }
  }

  async count(prefix: string = "", from: string = prefix): Promise<number> {
    return (await this.#kv.range(this.#keys(prefix, from), { countOnly: true }).catch(unavailable))
      .count;
  }

  #keys(prefix: string, from = prefix): KeyRange {
    return { ...withPrefix(this.#prefix + prefix), key: this.#prefix + from };
  }

  #rowOf(name: string, found: KeyValue | undefined): Row<T | undefined> {
    const revision = found?.modRevision ?? 0;
    const value = found && (JSON.parse(utf8(found.value)) as T);
    return { name, value, revision, isSame: modRevision(this.#prefix + name, "=", revision) };
  }
}

/** All that is known of a file system but the bytes of its blocks, and the world of who uses it. */
export class Store {
  /** By the id of their folder, a slash, and their name. */
  readonly entries: Table<Entry>;
  readonly blocks: Table<Block>;
  /** Those that are under way; their writers renew them. */
  readonly uploads: Table<true>;
  readonly trash: Table<Trash>;
  readonly nodes: Table<Pick<Member, "host" | "zone">>;
  readonly draining: Table<true>;
  /** One record, whose name was drawn by the first node. */
  readonly identity: Table<{ readonly format: number }>;
  readonly options: Required<SharedOptions>;
  readonly world: Required<Dependencies>;

  constructor(
    { prefix = "fs/", timeoutMs = 10_000, graceMs = 600_000 }: SharedOptions,
    { kv, transport, clock = systemClock, random = systemRandom }: Dependencies,
  ) {
    requireWhole("timeoutMs", timeoutMs, 1);
    requireWhole("graceMs", graceMs, 1);
    this.options = { prefix, timeoutMs, graceMs };
    this.world = { kv, transport, clock, random };
    this.entries = new Table(kv, `${prefix}entries/`);
    this.blocks = new Table(kv, `${prefix}blocks/`);
    this.uploads = new Table(kv, `${prefix}uploads/`);
    this.trash = new Table(kv, `${prefix}trash/`);
    this.nodes = new Table(kv, `${prefix}nodes/`);
    this.draining = new Table(kv, `${prefix}draining/`);
    this.identity = new Table(kv, `${prefix}identity/`);
  }

  /** 96 bits. */
  drawId(): string {
    const half = (): string =>
      Math.floor(this.world.random.next() * 2 ** 48)
        .toString(16)
        .padStart(12, "0");
    return half() + half();
  }

  /** Nothing, where there is nothing to free. */
  discard(trash: Trash): Operation[] {
    return trash.folder || trash.unused.length > 0 ? [this.trash.put(this.drawId(), trash)] : [];
  }

  /** False when one of the compares does not hold. @throws {DfsError} `unknown`, `unavailable`. */
  async commit(compares: readonly Compare[], success: readonly Operation[]): Promise<boolean> {
    const outcome = await this.world.kv.transaction({ compares, success, failure: [] });
    if (outcome.kind === "committed") return outcome.result.succeeded;
    const { kind, reason } = outcome;
    const told =
      kind === "unknown" ? "it is unknown whether the change was made" : "nothing was changed";
    throw new DfsError(
      kind === "unknown" ? kind : "unavailable",
      `${told}: the store of the names says ${reason}`,
    );
  }

  async members(): Promise<Member[]> {
    const [draining, members] = [new Set<string>(), [] as Member[]];
    for await (const { name } of this.draining.all()) draining.add(name);
    for await (const { name, value } of this.nodes.all())
      members.push({ name, ...value, isDraining: draining.has(name) });
    return members;
  }
}

function unavailable(cause: unknown): never {
  if (!(cause instanceof KvError)) throw cause;
  throw new DfsError("unavailable", `the store of the names does not answer: ${cause.message}`, {
    cause,
  });
}
