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
import {
  CLOCK_AND_RANDOM,
  is,
  type OptionRules,
  required,
} from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import { type Entry, isEntry, type Unused } from "./core/entries.ts";
import { type Block, isBlock, type Member } from "./core/placement.ts";
import { DfsError } from "./dfs-error.ts";

/** Options that must be the same for all nodes and clients of a file system. */
export interface SharedOptions {
  /** Prefix of the file system's keys in the metadata store. @default "fs/" */
  readonly prefix?: string;
  /**
   * Timeout for one request to a storage node, in ms. It restarts whenever that node completes an
   * earlier request over the same transport, unless faster nodes can take over.
   *
   * @default 10_000
   */
  readonly timeoutMs?: number;
  /**
   * Grace period, in ms. The contents of a removed, replaced or truncated file stay readable for at
   * least this long, and a writer may be unreachable for about this long before it is aborted.
   *
   * @default 600_000
   */
  readonly graceMs?: number;
}

export const SHARED_RULES: OptionRules<SharedOptions> = {
  prefix: is.string,
  timeoutMs: is.integer({ min: 1 }),
  graceMs: is.integer({ min: 1 }),
};

/** Dependencies of clients and storage nodes. */
export interface Dependencies {
  /** Client of the metadata store, which holds the directory tree and the block locations. */
  readonly kv: Pick<KvClient, "range" | "read" | "transaction">;
  /** Transport that reaches every storage node by its name. The caller starts and stops it. */
  readonly transport: Transport;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

/**
 * `fileSystem` and `name` are accepted, so that a client can take a node's dependencies or a
 * simulation's environment.
 */
export const DEPENDENCY_RULES: OptionRules<
  Pick<Dependencies, "kv"> & Partial<Dependencies> & { fileSystem?: unknown; name?: unknown }
> = {
  kv: required(is.object("a KvClient", ["read"])),
  // A client that uses only the metadata works without a transport.
  transport: is.anything,
  ...CLOCK_AND_RANDOM,
  fileSystem: is.anything,
  name: is.anything,
};

/** Data that is no longer reachable, and that the collector frees after the grace period. */
export interface Trash {
  /** ID of a directory that was removed with all its contents. */
  readonly folder?: string | undefined;
  /** The blocks to free: for each upload, those from a given index onward. */
  readonly unused: readonly Unused[];
}

/** A record as it was read from the metadata store. */
export interface Row<T> {
  readonly name: string;
  readonly value: T;
  /** Revision of the record's last change, or 0 if it does not exist. */
  readonly revision: number;
  /** A comparison that holds until the record changes. */
  readonly isSame: Compare;
}

/** JSON records of one kind, stored under a common key prefix. */
export class Table<T> {
  readonly #kv: Dependencies["kv"];
  readonly #prefix: string;
  readonly #isValid: (value: T) => boolean;

  /** @param isValid Checks the shape of a parsed record. It may throw on a wrong shape. */
  constructor(kv: Dependencies["kv"], prefix: string, isValid: (value: T) => boolean) {
    this.#kv = kv;
    this.#prefix = prefix;
    this.#isValid = isValid;
  }

  put(name: string, value: T): Operation {
    return put(this.#prefix + name, JSON.stringify(value));
  }

  remove(name: string): Operation {
    return remove(this.#prefix + name);
  }

  removeAll(prefix: string): Operation {
    return remove(this.#keys(prefix));
  }

  exists(name: string): Compare {
    return version(this.#prefix + name, ">", 0);
  }

  isAbsent(name: string): Compare {
    return version(this.#prefix + name, "=", 0);
  }

  /** A comparison that holds if no name from `from` onward starts with `prefix`. */
  isEmpty(prefix: string, from: string = prefix): Compare {
    return version(this.#keys(prefix, from), "=", 0);
  }

  async get(name: string): Promise<Row<T | undefined>> {
    return (await this.getAll([name]))[0]!;
  }

  /** Reads several records atomically. */
  async getAll(names: readonly string[]): Promise<Row<T | undefined>[]> {
    const success = names.map((name) => range(this.#prefix + name));
    const { results } = await this.#kv
      .read({ compares: [], success, failure: [] })
      .catch(throwUnavailable);
    return results.map((result, at) =>
      this.#rowOf(names[at]!, result.kind === "range" ? result.kvs[0] : undefined),
    );
  }

  /** Scans the records whose names start with `prefix`, from `from` onward, page by page. */
  async *all(prefix: string = "", from: string = prefix): AsyncGenerator<Row<T>> {
    try {
      for await (const found of scan(this.#kv, this.#keys(prefix, from), { revision: "latest" })) {
        yield this.#rowOf(utf8(found.key).slice(this.#prefix.length), found) as Row<T>;
      }
    } catch (error) {
      throwUnavailable(error);
    }
  }

  async count(prefix: string = "", from: string = prefix): Promise<number> {
    const keys = this.#keys(prefix, from);
    return (await this.#kv.range(keys, { countOnly: true }).catch(throwUnavailable)).count;
  }

  #keys(prefix: string, from = prefix): KeyRange {
    return { ...withPrefix(this.#prefix + prefix), key: this.#prefix + from };
  }

  #rowOf(name: string, found: KeyValue | undefined): Row<T | undefined> {
    const revision = found?.modRevision ?? 0;
    const value = found && this.#parse(name, found.value);
    return { name, value, revision, isSame: modRevision(this.#prefix + name, "=", revision) };
  }

  #parse(name: string, bytes: Uint8Array): T {
    try {
      const value = JSON.parse(utf8(bytes)) as T;
      if (this.#isValid(value)) return value;
    } catch {
      // Reported below, together with the key.
    }
    const key = JSON.stringify(this.#prefix + name);
    throw new DfsError(
      "damaged",
      `the metadata record ${key} is invalid; check that no other program writes under this prefix`,
    );
  }
}

/** The metadata of a file system, with the options and dependencies that all its parts share. */
export class Store {
  /** Files and directories, by `PARENT_ID/NAME`. */
  readonly entries: Table<Entry>;
  readonly blocks: Table<Block>;
  /** Uploads in progress. Each writer renews its record periodically. */
  readonly uploads: Table<true>;
  readonly trash: Table<Trash>;
  /** Freed blocks whose replicas a node must delete, by `tombstonePrefix(node)` and a random ID. */
  readonly tombstones: Table<readonly Unused[]>;
  readonly nodes: Table<Pick<Member, "host" | "zone">>;
  readonly draining: Table<true>;
  /** A single record. Its name is the file system's random ID, which the first node generates. */
  readonly identity: Table<{ readonly format: number }>;
  readonly options: Required<SharedOptions>;
  readonly dependencies: Required<Dependencies>;

  /** The caller validates the arguments against `SHARED_RULES` and `DEPENDENCY_RULES`. */
  constructor(options: SharedOptions, dependencies: Dependencies) {
    const { prefix = "fs/", timeoutMs = 10_000, graceMs = 600_000 } = options;
    const { kv, transport, clock = systemClock, random = systemRandom } = dependencies;
    this.options = { prefix, timeoutMs, graceMs };
    this.dependencies = { kv, transport, clock, random };
    this.entries = new Table(kv, `${prefix}entries/`, isEntry);
    this.blocks = new Table(kv, `${prefix}blocks/`, isBlock);
    this.uploads = new Table<true>(kv, `${prefix}uploads/`, Boolean);
    this.trash = new Table(kv, `${prefix}trash/`, ({ unused }) => isUnusedList(unused));
    this.tombstones = new Table(kv, `${prefix}tombstones/`, isUnusedList);
    this.nodes = new Table(kv, `${prefix}nodes/`, ({ zone }) => zone !== undefined);
    this.draining = new Table<true>(kv, `${prefix}draining/`, Boolean);
    this.identity = new Table(kv, `${prefix}identity/`, ({ format }) => Number.isInteger(format));
  }

  /** Returns 96 random bits in hexadecimal. */
  randomId(): string {
    const half = (): string =>
      Math.floor(this.dependencies.random.next() * 2 ** 48)
        .toString(16)
        .padStart(12, "0");
    return half() + half();
  }

  /** Returns the write that schedules `trash` for collection, or none if it is empty. */
  discard(trash: Trash): Operation[] {
    return trash.folder || trash.unused.length > 0 ? [this.trash.put(this.randomId(), trash)] : [];
  }

  /**
   * Runs a transaction. Resolves to false if a comparison does not hold.
   *
   * @throws {DfsError} `unknown`, `unavailable`.
   */
  async commit(compares: readonly Compare[], success: readonly Operation[]): Promise<boolean> {
    const outcome = await this.dependencies.kv.transaction({ compares, success, failure: [] });
    if (outcome.kind === "committed") return outcome.result.succeeded;
    const { kind, reason } = outcome;
    if (kind === "unknown") {
      const message = `the metadata store did not confirm the change (${reason}), so it may or may not have been applied`;
      throw new DfsError("unknown", message);
    }
    const message = `the metadata store did not apply the change (${reason}); nothing was changed`;
    throw new DfsError("unavailable", message);
  }

  /** Returns the current revision of the metadata store. */
  async revision(): Promise<number> {
    const keys = withPrefix(`${this.options.prefix}identity/`);
    const read = this.dependencies.kv.range(keys, { countOnly: true });
    return (await read.catch(throwUnavailable)).revision;
  }

  /** Lists the registered storage nodes, by name. */
  async members(): Promise<Member[]> {
    const draining = new Set<string>();
    for await (const { name } of this.draining.all()) draining.add(name);
    const members: Member[] = [];
    for await (const { name, value } of this.nodes.all())
      members.push({ name, ...value, isDraining: draining.has(name) });
    return members;
  }
}

export function tombstonePrefix(node: string): string {
  return `${encodeURIComponent(node)}/`;
}

function isUnusedList(list: readonly Unused[]): boolean {
  return list.every(([upload, first]) => typeof upload === "string" && Number.isInteger(first));
}

function throwUnavailable(cause: unknown): never {
  if (!(cause instanceof KvError)) throw cause;
  throw new DfsError("unavailable", `cannot read the metadata store: ${cause.message}`, { cause });
}
