import { setMaxListeners } from "node:events";
import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { OperationChannel, outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Operation, OperationDetails } from "@quorate/runtime/tracing";
import type { Transport } from "@quorate/transport";
import type { BackupPart } from "../backup/export-backup.ts";
import { BYTES_LIKE_RULE, type BytesLike, utf8 } from "../byte-string.ts";
import { encodeCommand, encodeQuery } from "../codec/encode-operation.ts";
import { encodeHold, holdsOf } from "../cut/write-gate.ts";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import { commandErrorCode, validate } from "../kv-error.ts";
import type { Lease } from "../lease/lease-table.ts";
import { type KvMachineOptions, MACHINE_OPTION_RULES } from "../machine-options.ts";
import type { Command, Delete, Range, Transaction } from "../operation.ts";
import type {
  AdvanceRevisionResult,
  CommandResult,
  CompactResult,
  ConfigureResult,
  DeleteResult,
  DisarmResult,
  KeyValue,
  PutResult,
  RangeResult,
  RevokeLeaseResult,
  TransactionResult,
} from "../operation-result.ts";
import { type KeyRange, withPrefix } from "../prefix.ts";
import type { TimeToLive } from "../protocol/protocol.ts";
import { batchesOf, protocolOf } from "../protocol/store-protocol.ts";
import { remove } from "../transaction-parts.ts";
import { Attempts } from "./attempts.ts";
import { BatchPermit } from "./batch-permit.ts";
import type { CacheOptions, KvCache } from "./cache/kv-cache.ts";
import { WatchedCache } from "./cache/watched-cache.ts";
import {
  CALL_RULES,
  checkKeys,
  checkOptions,
  checkRange,
  checkTransaction,
  DELETE_KEYS,
  DELETE_RULES,
  NATURAL,
  PUT_RULES,
  RANGE_KEYS,
  RANGE_RULES,
  READ_RULES,
} from "./call-arguments.ts";
import { CallLimits } from "./call-limits.ts";
import type { KvClientMetrics } from "./call-metrics.ts";
import {
  type CallOptions,
  type KvClientOptions,
  type ValidatedClientOptions,
  validateClientOptions,
} from "./client-options.ts";
import { ClientExports } from "./client-exports.ts";
import { ClientSessions } from "./client-sessions.ts";
import { expected } from "./expected.ts";
import { importParts, type RestoreOptions, type RestoreTarget } from "./import-parts.ts";
import type {
  DeleteOptions,
  ExtendedKvClient,
  PutOptions,
  RangeOptions,
  ReadCallOptions,
} from "./kv-client.ts";
import type { KvLease } from "./lease/client-lease.ts";
import { ClientLeases, type GrantLeaseOptions, type LeaseCalls } from "./lease/client-leases.ts";
import { PendingWrite, type ResultOf } from "./pending-write.ts";
import { type ResultPicker, ReadCall, unwrapRead } from "./read-call.ts";
import { ReadTask } from "./read-task.ts";
import { StoreTracker } from "./store-tracker.ts";
import { UniqueIds } from "./unique-ids.ts";
import { ClientWatches } from "./watch/client-watches.ts";
import type { ExtendedKvWatch, WatchOptions } from "./watch/kv-watch.ts";
import { WatchLink } from "./watch/watch-link.ts";
import { WriteBatcher } from "./write-batcher.ts";
import type { WriteOutcome } from "./write-outcome.ts";
import { rejected } from "./write-task.ts";

/**
 * Timeout for each write of a restore. It is long because one failure aborts the whole restore.
 */
const RESTORE_TIMEOUT_MS = 60_000;

/** Dependencies of `createKvClient`. */
export interface KvClientDependencies {
  /** The caller starts the transport, and stops it after the client. */
  readonly transport: Transport;
  /** @default systemClock */
  readonly clock?: Clock;
  /** Source of retry jitter, lease IDs and session nonces. @default systemRandom */
  readonly random?: Random;
}

const CALLS = new OperationChannel("kv:call");

const DEPENDENCY_RULES: OptionRules<KvClientDependencies> = {
  ...ENVIRONMENT_RULES,
  transport: required(is.transport("request", "openStream")),
};
/** Leaves room for further writes within the 48 bits that LMDB keys have for a revision. */
const ADVANCED_REVISION = is.integer({ min: 0, max: 3 * 2 ** 46 });

/**
 * Creates a client for a store that `serveKv` serves.
 *
 * @throws {KvError} `invalid-option`.
 */
export function createKvClient(
  options: KvClientOptions,
  dependencies: KvClientDependencies,
): ExtendedKvClient {
  const checked = validateClientOptions(options);
  const {
    transport,
    clock = systemClock,
    random = systemRandom,
  } = validate.options("createKvClient", dependencies, DEPENDENCY_RULES);
  return new RetryingKvClient(checked, { transport, clock, random });
}

class RetryingKvClient implements ExtendedKvClient {
  readonly #options: ValidatedClientOptions;
  readonly #transport: Transport;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #store = new StoreTracker();
  readonly #limits: CallLimits;
  readonly #attempts: Attempts;
  readonly #writes: WriteBatcher;
  readonly #leases: ClientLeases;
  readonly #exports: ClientExports;
  readonly #link: WatchLink;
  readonly #watches: ClientWatches;
  readonly #stopping = new AbortController();

  constructor(options: ValidatedClientOptions, dependencies: Required<KvClientDependencies>) {
    this.#options = options;
    this.#transport = dependencies.transport;
    this.#clock = dependencies.clock;
    this.#random = dependencies.random;
    const stopping = this.#stopping.signal;
    // Each call that waits for a retry adds a listener, so `maxInflight` bounds their number.
    setMaxListeners(0, stopping);
    this.#attempts = new Attempts(options, dependencies, this.#store, stopping);
    const limits = new CallLimits(options, dependencies.clock);
    this.#limits = limits;
    const ids = new UniqueIds(dependencies);
    const sessions = new ClientSessions(this.#attempts, ids, () => limits.deadline({}));
    const batches = batchesOf(protocolOf(options.store));
    const permit = new BatchPermit(this.#clock, async (timeoutMs) =>
      this.#transport.request(this.#attempts.target, batches, new Uint8Array(), { timeoutMs }),
    );
    this.#writes = new WriteBatcher({ attempts: this.#attempts, sessions }, permit, this.#clock);
    this.#leases = new ClientLeases(this.#leaseCalls(), ids);
    this.#exports = new ClientExports(options, dependencies, stopping);
    const revision = (): Promise<number> => this.#currentRevision();
    this.#link = new WatchLink(options, dependencies, this.#store, stopping, revision);
    this.#watches = new ClientWatches(this.#link, revision, options);
    this.#store.onReplaced(() => {
      sessions.expire();
      permit.revoke();
      this.#link.storeReplaced();
      this.#leases.storeReplaced();
    });
  }

  /** Same as `ConnectedKvClient.explain`, which replaces it. The lock store calls it. */
  explain(): string[] {
    const transport: Transport & { explain?(): string[] } = this.#transport;
    return transport.explain?.() ?? [];
  }

  metrics(): KvClientMetrics {
    return this.#limits.metrics();
  }

  get storeId(): string | undefined {
    return this.#store.id;
  }

  get history(): string | undefined {
    return this.#store.history;
  }

  put(key: BytesLike, value: BytesLike, options?: PutOptions): Promise<WriteOutcome<PutResult>> {
    return rejectOnThrow(() => {
      validate.argument("key", key, BYTES_LIKE_RULE);
      validate.argument("value", value, BYTES_LIKE_RULE);
      const call = checkOptions("put", options, PUT_RULES);
      return this.#write({ kind: "put", key, value, ...call }, call);
    });
  }

  delete(keys: BytesLike | KeyRange, options?: DeleteOptions): Promise<WriteOutcome<DeleteResult>> {
    return rejectOnThrow(() => {
      const range: Omit<Delete, "kind"> = checkKeys("delete's first argument", keys, DELETE_KEYS);
      const call = checkOptions("delete", options, DELETE_RULES);
      return this.#write(remove(keys, { prevKv: call.prevKv ?? range.prevKv ?? false }), call);
    });
  }

  transaction(
    transaction: Omit<Transaction, "kind">,
    options?: CallOptions,
  ): Promise<WriteOutcome<TransactionResult>> {
    return rejectOnThrow(() => {
      const call = checkOptions("transaction", options, CALL_RULES);
      try {
        return this.#write(checkTransaction(transaction), call);
      } catch (error) {
        return Promise.resolve(rejectionOf(error));
      }
    });
  }

  get(key: BytesLike, options?: ReadCallOptions): Promise<KeyValue | undefined> {
    return rejectOnThrow(() => {
      validate.argument("key", key, BYTES_LIKE_RULE);
      const call = checkOptions("get", options, READ_RULES);
      return this.#read({ kind: "range", key, rangeEnd: "" }, call, firstEntry);
    });
  }

  async getString(key: BytesLike, options?: ReadCallOptions): Promise<string | undefined> {
    const entry = await this.get(key, options);
    return entry && utf8(entry.value);
  }

  async getStrings(prefix: BytesLike, options?: ReadCallOptions): Promise<Map<string, string>> {
    validate.argument("prefix", prefix, BYTES_LIKE_RULE);
    const call = checkOptions("getStrings", options, READ_RULES);
    const { kvs } = await this.range(withPrefix(prefix), call);
    return new Map(kvs.map(({ key, value }) => [utf8(key), utf8(value)]));
  }

  range(keys: KeyRange, options?: RangeOptions): Promise<RangeResult> {
    return rejectOnThrow(() => {
      checkRange("range's first argument", keys, RANGE_KEYS);
      const call = checkOptions("range", options, RANGE_RULES);
      return this.#read({ ...keys, ...call, kind: "range" }, call, asRange);
    });
  }

  read(
    transaction: Omit<Transaction, "kind">,
    options?: ReadCallOptions,
  ): Promise<TransactionResult> {
    return rejectOnThrow(() => {
      const call = checkOptions("read", options, READ_RULES);
      const checked = checkTransaction(transaction);
      return this.#read(checked, call, (result) => expected(result, "transaction"));
    });
  }

  watch(keys: BytesLike | KeyRange, options?: WatchOptions): ExtendedKvWatch {
    return this.#watches.watch(keys, options);
  }

  cache(prefix: BytesLike, options?: CacheOptions): Promise<KvCache> {
    return outsideTraces(() =>
      WatchedCache.open(prefix, options, {
        kv: this,
        clock: this.#clock,
        random: this.#random,
        timeoutMs: this.#options.timeoutMs,
        stopping: this.#stopping.signal,
      }),
    );
  }

  grantLease(options: GrantLeaseOptions): Promise<KvLease> {
    return this.#leases.grant(options);
  }

  async revokeLease(id: number, options?: CallOptions): Promise<WriteOutcome<RevokeLeaseResult>> {
    validate.argument("id", id, NATURAL);
    const call = checkOptions("revokeLease", options, CALL_RULES);
    return this.#write({ kind: "revoke-lease", lease: id }, call);
  }

  async timeToLive(id: number, options?: CallOptions): Promise<TimeToLive | undefined> {
    validate.argument("id", id, NATURAL);
    return this.#leases.timeToLive(id, checkOptions("timeToLive", options, CALL_RULES));
  }

  async leases(options?: CallOptions): Promise<readonly Lease[]> {
    return this.#leases.all(checkOptions("leases", options, CALL_RULES));
  }

  async compact(revision: number, options?: CallOptions): Promise<WriteOutcome<CompactResult>> {
    validate.argument("revision", revision, NATURAL);
    return this.#write({ kind: "compact", revision }, checkOptions("compact", options, CALL_RULES));
  }

  async advanceRevision(
    revision: number,
    options?: CallOptions,
  ): Promise<WriteOutcome<AdvanceRevisionResult>> {
    validate.argument("revision", revision, ADVANCED_REVISION);
    const call = checkOptions("advanceRevision", options, CALL_RULES);
    return this.#write({ kind: "advance-revision", revision }, call);
  }

  async configure(
    settings: KvMachineOptions,
    options?: CallOptions,
  ): Promise<WriteOutcome<ConfigureResult>> {
    const checked = validate.options("configure", settings, MACHINE_OPTION_RULES);
    const call = checkOptions("configure", options, CALL_RULES);
    return this.#write({ ...checked, kind: "configure" }, call);
  }

  adoptStoreId(storeId: string, options: CallOptions = {}): Promise<WriteOutcome<unknown>> {
    return this.#write({ kind: "advance-revision", revision: 0, storeId }, options);
  }

  holdWrites(holdMs: number): void {
    const { nodes, store, attemptTimeoutMs: timeoutMs } = this.#options;
    const protocol = holdsOf(protocolOf(store));
    for (const node of nodes()) {
      // A node that is down accepts no writes, and a lost release ends by its timeout.
      this.#transport.request(node, protocol, encodeHold(holdMs), { timeoutMs }).catch(() => {});
    }
  }

  async exportFrom(revision: number, options?: CallOptions): Promise<BackupPart> {
    validate.argument("revision", revision, NATURAL);
    return this.#exports.from(revision, checkOptions("exportFrom", options, CALL_RULES));
  }

  importFrom(
    parts: readonly AsyncIterable<Uint8Array>[],
    options?: RestoreOptions,
  ): Promise<number> {
    const call = { timeoutMs: RESTORE_TIMEOUT_MS };
    const target: RestoreTarget = {
      settings: () => this.#write({ kind: "configure" }, call),
      load: (piece) => this.#write(piece, call),
      adoptStoreId: (storeId) => this.adoptStoreId(storeId, call),
      clock: this.#clock,
    };
    return importParts(target, parts, options);
  }

  async disarm(options?: CallOptions): Promise<WriteOutcome<DisarmResult>> {
    return this.#write({ kind: "disarm" }, checkOptions("disarm", options, CALL_RULES));
  }

  async stop(): Promise<void> {
    this.#writes.flush();
    this.#stopping.abort();
    this.#limits.flush();
    await Promise.all([this.#leases.stop(), this.#link.idle]);
    await this.#limits.idle();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  #read<T>(read: Range | Transaction, options: ReadCallOptions, pick: ResultPicker<T>): Promise<T> {
    if (!CALLS.hasSubscribers) return this.#startRead(read, options, pick);
    const name = read.kind === "transaction" ? "read" : pick === firstEntry ? "get" : "range";
    return CALLS.trace(this.#detailsOf(name, read), ({ details }) =>
      this.#startRead(read, options, pick).catch((error: unknown) => {
        if (options.signal?.aborted) details.isCancelled = true;
        throw error;
      }),
    );
  }

  #detailsOf(operation: string, command: Command): OperationDetails["kv:call"] {
    return {
      operation,
      store: this.#options.store,
      key: "key" in command ? command.key : undefined,
    };
  }

  #startRead<T>(
    read: Range | Transaction,
    options: ReadCallOptions,
    pick: ResultPicker<T>,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      const consistency = options.consistency ?? "linearizable";
      const query = encodeQuery(read);
      const task = new ReadTask(query, consistency);
      const deadline = this.#limits.deadline(options);
      const call = new ReadCall(this.#limits, deadline, pick, resolve, reject);
      if (this.#limits.enter()) return this.#attempts.start(task, deadline, call);
      this.#limits.queue(query.length, deadline, {
        start: () => this.#attempts.start(task, deadline, call),
        refuse: () => reject(this.#limits.overloaded()),
      });
    });
  }

  async #currentRevision(): Promise<number> {
    const command = encodeCommand({ kind: "range", key: "\0", countOnly: true });
    const task = new ReadTask(command, "linearizable");
    const read = await this.#attempts.run(task, this.#limits.deadline({}));
    return asRange(unwrapRead(read, undefined)).revision;
  }

  #leaseCalls(): LeaseCalls {
    return {
      attempts: this.#attempts,
      clock: this.#clock,
      timeoutMs: this.#options.timeoutMs,
      deadline: (call) => this.#limits.deadline(call),
      grant: (command, call) => this.#write(command, call),
      revoke: (command, call) => this.#write(command, call),
      counted: (deadline, call) => this.#limits.counted(deadline, call),
    };
  }

  #write<K extends Exclude<Command["kind"], "range">>(
    operation: Command & { readonly kind: K },
    options: CallOptions,
  ): Promise<WriteOutcome<ResultOf<K>>> {
    if (!CALLS.hasSubscribers) return this.#startWrite<K>(operation, options, undefined);
    return CALLS.trace(this.#detailsOf(operation.kind, operation), (traced) =>
      this.#startWrite<K>(operation, options, traced),
    );
  }

  #startWrite<K extends Exclude<Command["kind"], "range">>(
    operation: Command & { readonly kind: K },
    options: CallOptions,
    traced: Operation<unknown> | undefined,
  ): Promise<WriteOutcome<ResultOf<K>>> {
    return new Promise((settle, reject) => {
      const resolve = (outcome: WriteOutcome<ResultOf<K>>): void => {
        if (traced && outcome.kind !== "committed") {
          traced.failure = `${outcome.kind}:${outcome.reason}`;
        }
        settle(outcome);
      };
      const deadline = this.#limits.deadline(options);
      const command = encodeOrReject(operation);
      if (!(command instanceof Uint8Array)) return resolve(command);
      const call = { kind: operation.kind, command, deadline, traceHeaders: traced?.headers };
      const write = new PendingWrite<K>(call, this.#limits, resolve, reject);
      if (this.#limits.enter()) return this.#writes.start(write);
      this.#limits.queue(command.length, deadline, {
        start: () => this.#writes.start(write),
        refuse: () => resolve(rejected("overloaded")),
      });
    });
  }
}

/** Turns a throw into a rejection, without the extra promises of an `async` method. */
function rejectOnThrow<T>(call: () => Promise<T>): Promise<T> {
  try {
    return call();
  } catch (error) {
    return Promise.reject(error);
  }
}

function asRange(read: CommandResult): RangeResult {
  return expected(read, "range");
}

function firstEntry(read: CommandResult): KeyValue | undefined {
  return asRange(read).kvs[0];
}

function encodeOrReject(operation: Command): Uint8Array | ReturnType<typeof rejected> {
  try {
    return encodeCommand(operation);
  } catch (error) {
    return rejectionOf(error);
  }
}

/** Turns the error of an invalid command into an outcome. Throws any other error. */
function rejectionOf(error: unknown): ReturnType<typeof rejected> {
  const code = commandErrorCode(error);
  if (code === undefined) throw error;
  return rejected(code);
}
