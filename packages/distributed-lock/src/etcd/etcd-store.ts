import type { Clock } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { ICompare, IKeyValue, IRangeRequest, IRequestOp, ITxnResponse } from "etcd3";
import { blockersOf } from "../core/admission.ts";
import { noticeQueueOf } from "../core/tries.ts";
import { BackendCalls } from "../store/backend-calls.ts";
import {
  BACKEND_OPTION_RULES,
  type BackendOptions,
  backendTimeouts,
  validate,
  validatedClock,
} from "../store/backend-options.ts";
import type {
  Admission,
  AdmissionRequest,
  Blockers,
  Contender,
  CoordinationStore,
  JoinRequest,
  ContenderKey,
  Renewal,
  ContenderStatus,
  StoreCall,
  StoreSession,
} from "../store/coordination-store.ts";
import { describeClientError } from "../store/describe-client-error.ts";
import { judgeFailedJoin, MAX_PLACES_PER_TRANSACTION } from "../store/failed-join.ts";
import type { Guarantees } from "../store/guarantees.ts";
import { BatchedReads, SharedReads } from "../store/shared-reads.ts";
import { StoreError } from "../store/store-error.ts";
import { checkClient, type EtcdClient, namespaceOf } from "./etcd-client.ts";
import { endOf, leaseOf, QueueKeys, sessionOf } from "./queue-keys.ts";
import { caveatOf } from "./server-version.ts";
import { WatchStream } from "./watch-stream.ts";

/** Options for `createEtcdStore`. */
export interface EtcdStoreOptions extends BackendOptions {
  /**
   * Prefix of all keys that the store writes. With an empty prefix, a lock uses the same keys as an
   * `etcdctl lock` or a mutex of Go's concurrency package with the same name.
   *
   * @default ""
   */
  readonly prefix?: string;
  /**
   * Whether keys go into the client's namespace, if it comes from `client.namespace(name)`. The
   * namespace then precedes `prefix`. Processes exclude each other only if they use the same keys,
   * so do not change this option in a rolling deployment. Required if the client has a namespace.
   */
  readonly useNamespace?: boolean;
  /**
   * Accepts a cluster of several members on etcd before 3.4.31 or 3.5.13, where a leader with a
   * stalled disk can give a lock two holders. Fencing tokens still increase. Without this option,
   * acquiring a lock on such a cluster rejects with `refused`.
   *
   * @default false
   */
  readonly allowUnsafeVersion?: boolean;
}

/** Dependencies of `createEtcdStore`, for tests and simulation. */
export interface EtcdStoreDependencies {
  /** Clock for timeouts and polling. @default systemClock */
  readonly clock?: Clock;
}

const OPTION_RULES: OptionRules<EtcdStoreOptions> = {
  ...BACKEND_OPTION_RULES,
  prefix: is.string,
  useNamespace: is.boolean,
  allowUnsafeVersion: is.boolean,
};

/** Messages of etcd and npm `etcd3` for errors that a retry cannot fix. */
const REFUSALS =
  /permission denied|authentication failed|user name (is empty|not found)|database space exceeded|request is too large|duplicate key given|too large lease TTL|client was already closed|unknown service/;

/** Stores sessions as leases and contenders as keys in etcd. */
export class EtcdStore implements CoordinationStore, AsyncDisposable {
  #caveat: string | undefined;
  #isVersionAccepted = false;
  #connectionError: string | undefined;
  readonly #client: EtcdClient;
  readonly #allowUnsafeVersion: boolean;
  readonly #calls: BackendCalls;
  readonly #keys: QueueKeys;
  readonly #watches: WatchStream;
  readonly #lists = new SharedReads();
  /** Reads the create revision of a key, or `undefined` if the key does not exist. */
  readonly #createRevisions: BatchedReads<Buffer, string | undefined>;

  constructor(client: EtcdClient, given: EtcdStoreOptions, dependencies: EtcdStoreDependencies) {
    checkClient(client);
    const options = validate.options("createEtcdStore", given, OPTION_RULES);
    const clock = validatedClock("createEtcdStore", dependencies);
    this.#client = client;
    this.#allowUnsafeVersion = options.allowUnsafeVersion ?? false;
    this.#calls = new BackendCalls(clock, backendTimeouts(options), isRefusal);
    this.#keys = new QueueKeys(namespaceOf(client, options.useNamespace) + (options.prefix ?? ""));
    this.#watches = new WatchStream(client);
    this.#createRevisions = new BatchedReads(MAX_READS_PER_BATCH, async (keys) => {
      const reads = keys.map((key) => ({ request_range: { key, keys_only: true } }));
      const read = await this.#run(undefined, () => this.#transact([], reads, []));
      return keys.map((_, at) => entriesOf(read, at)[0]?.create_revision);
    });
  }

  get guarantees(): Guarantees {
    const caveat = this.#caveat;
    return {
      fencing: true,
      fifo: true,
      quorum: !caveat,
      clockDependent: false,
      ...(caveat && { caveat }),
    };
  }

  get connectionError(): string | undefined {
    return this.#connectionError;
  }

  /** Rounds the TTL up to seconds. etcd grants at least 1.5 times its election timeout. */
  async openSession(ttlMs: number, call?: StoreCall): Promise<StoreSession> {
    const request = { TTL: Math.ceil(ttlMs / 1_000) };
    const [lease, isAccepted] = await Promise.all([
      this.#run(call, () => this.#client.leaseClient.leaseGrant(request)),
      this.#isVersionAccepted || this.#checkVersion(call),
    ]);
    if (!isAccepted) {
      const optOut = "To accept the risk, pass allowUnsafeVersion: true to createEtcdStore";
      throw new StoreError("unsupported", `${this.#caveat}. ${optOut}`);
    }
    return { id: sessionOf(lease.ID), ttlMs: Number(lease.TTL) * 1_000 };
  }

  async keepAlive(sessionId: string, call?: StoreCall): Promise<Renewal> {
    const [ttlSeconds, isAccepted] = await Promise.all([
      this.#run(call, () => this.#renew(leaseOf(sessionId))),
      this.#isVersionAccepted || !this.#caveat || this.#checkVersion(call),
    ]);
    return ttlSeconds > 0 && isAccepted ? { ttlMs: ttlSeconds * 1_000 } : "expired";
  }

  async closeSession(sessionId: string, call?: StoreCall): Promise<void> {
    await this.#run(call, () =>
      this.#client.leaseClient.leaseRevoke({ ID: leaseOf(sessionId) }).catch(ignoreMissingLease),
    );
  }

  async join(request: JoinRequest, call?: StoreCall): Promise<ContenderStatus | "refused"> {
    const { queue, sessionId, metadata, blockers } = request;
    const key = Buffer.from(this.#keys.keyOf(request));
    const put = { key, value: Buffer.from(metadata), lease: leaseOf(sessionId) };
    // The transaction only counts the contenders. To find those ahead, etcd would have to sort the
    // whole queue, which inside a transaction blocks all other writes and lease renewals.
    const others = { ...this.#rangeOf(queue), count_only: true };
    const joined = await this.#run(call, () =>
      this.#transact(
        [createdAt(key, ABSENT), createdAt(Buffer.from(this.#keys.leftKeyOf(request)), ABSENT)],
        [{ request_put: put }, { request_range: others }],
        [{ request_range: { key } }],
      ).catch(ignoreMissingLease),
    );
    if (!joined) return "refused";
    const { revision } = joined.header;
    const token = joined.succeeded ? revision : entriesOf(joined, 0)[0]?.create_revision;
    if (token === undefined) return "refused";
    const isAlone = joined.succeeded && joined.responses[1]!.response_range.count === "1";
    const asOf = { revision, before: token };
    const ahead = isAlone ? [] : await this.#aheadOfLast(queue, asOf, blockers, call);
    // Another client removed the contender in the meantime, so join again at the end.
    if (!ahead) return this.join(request, call);
    return { token: BigInt(token), ref: this.#refOf(request, token), ahead };
  }

  async joinIfFree(
    { places, metadata, totalPermits }: AdmissionRequest,
    call?: StoreCall,
  ): Promise<readonly Admission[] | "busy" | "undecided" | "refused"> {
    if (places.length > MAX_PLACES_PER_TRANSACTION) return "undecided";
    // The keys of one transaction share a create revision, and the range of queue `a` includes the
    // keys of `a/b`. `#entries` pages by create revision, so it could skip one of two such keys.
    const contains = ({ queue }: ContenderKey): boolean =>
      places.some((other) => other.queue.startsWith(`${queue}/`));
    if (places.some(contains)) return "undecided";
    const keys = this.#keys;
    const entry = { value: Buffer.from(metadata), lease: leaseOf(places[0]!.sessionId) };
    const ranges = places.map((place) => ({
      own: { key: Buffer.from(keys.keyOf(place)) },
      left: { key: Buffer.from(keys.leftKeyOf(place)) },
      queue: this.#rangeOf(place.queue),
      notices: this.#rangeOf(noticeQueueOf(place.queue)),
    }));
    const guards = ranges.flatMap(({ left, queue }) => [left, queue]);
    // If a guard fails, four reads per place show why: its own key, from an earlier copy of this
    // request; its tombstone; a contender; or the notice of a try that may still leave.
    const reads = ranges.flatMap(({ own, left, queue, notices }) => [own, left, queue, notices]);
    const result = await this.#run(call, () =>
      this.#transact(
        guards.map((range) => ({ ...createdAt(range.key, ABSENT), ...range })),
        ranges.map(({ own }) => ({ request_put: { ...own, ...entry } })),
        reads.map((range) => ({ request_range: { ...range, keys_only: true, limit: 1 } })),
      ).catch(ignoreMissingLease),
    );
    if (!result) return "refused";
    const admit = (revision: string): Admission[] =>
      places.map((place) => ({
        token: BigInt(revision),
        ref: this.#refOf(place, revision),
        alongside: [],
      }));
    if (result.succeeded) return admit(result.header.revision);
    const states = places.map(({ queue, role }, at) => {
      const [own, left, other, notice] = [0, 1, 2, 3].map(
        (read) => entriesOf(result, 4 * at + read)[0],
      );
      const isBlocked =
        other !== undefined &&
        keys.isIn(queue, other.key.toString()) &&
        keys.hasRole(other.key, blockersOf(role).roles);
      return { own, isLeft: left !== undefined, isTaken: isBlocked && !notice };
    });
    const verdict = judgeFailedJoin(states, totalPermits);
    return verdict === "joined" ? admit(states[0]!.own!.create_revision) : verdict;
  }

  async standing(
    place: ContenderKey,
    blockers: Blockers,
    call?: StoreCall,
  ): Promise<Pick<ContenderStatus, "ahead"> | "gone"> {
    const key = Buffer.from(this.#keys.keyOf(place));
    const found = await this.#range({ key, keys_only: true }, call);
    const [entry] = found.kvs;
    if (!entry) return "gone";
    const asOf = { revision: found.header.revision, before: entry.create_revision };
    const ahead = await this.#ahead(place.queue, asOf, blockers, call);
    return ahead ? { ahead } : "gone";
  }

  async leave(place: ContenderKey, token: bigint | undefined, call?: StoreCall): Promise<void> {
    const key = Buffer.from(this.#keys.keyOf(place));
    const remove = { request_delete_range: { key } };
    if (token !== undefined) {
      await this.#run(call, () => this.#transact([createdAt(key, token)], [remove], []));
      return;
    }
    const left = { key: Buffer.from(this.#keys.leftKeyOf(place)), lease: leaseOf(place.sessionId) };
    await this.#run(call, () =>
      this.#transact([], [remove, { request_put: left }], []).catch(ignoreMissingLease),
    );
  }

  async contenders(queue: string, limit: number, call?: StoreCall): Promise<readonly Contender[]> {
    const entries = await this.#entries(queue, { limit, keys_only: false }, call);
    return entries.map((entry) => this.#keys.contenderOf(queue, entry));
  }

  async whenGone(queue: string, ref: string, call?: StoreCall): Promise<void> {
    const { key: name, revision } = this.#keys.parseRef(queue, ref);
    const key = Buffer.from(name);
    await this.#calls.wait(call, {
      listen: (wake) => this.#watches.listen({ key, filters: ["Noput"] }, wake),
      look: async () => {
        const found = await this.#run(call, () => this.#createRevisions.read(key));
        return found === revision ? this.#calls.pollMs : "over";
      },
    });
  }

  async whenJoined(queue: string, call?: StoreCall): Promise<void> {
    await this.#calls.wait(call, {
      listen: (wake) =>
        this.#watches.listen({ ...this.#rangeOf(queue), filters: ["Nodelete"] }, (changed) => {
          const isBroken = changed.length === 0;
          if (isBroken || changed.some((key) => this.#keys.isIn(queue, key))) wake();
        }),
      look: async () => {
        const contenders = await this.contenders(queue, 1, call);
        return contenders.length > 0 ? "over" : this.#calls.pollMs;
      },
    });
  }

  async readRecord(queue: string, call?: StoreCall): Promise<string | undefined> {
    const { kvs } = await this.#range({ key: Buffer.from(this.#keys.recordKeyOf(queue)) }, call);
    return kvs[0]?.value.toString();
  }

  async writeRecord(
    place: ContenderKey,
    token: bigint,
    record: string,
    call?: StoreCall,
  ): Promise<"written" | "gone"> {
    if (token === ABSENT) return "gone";
    const isQueued = createdAt(Buffer.from(this.#keys.keyOf(place)), token);
    const put = {
      key: Buffer.from(this.#keys.recordKeyOf(place.queue)),
      value: Buffer.from(record),
    };
    const { succeeded } = await this.#run(call, () =>
      this.#transact([isQueued], [{ request_put: put }], []),
    );
    return succeeded ? "written" : "gone";
  }

  async stop(): Promise<void> {
    this.#calls.close();
    this.#watches.close();
  }

  async close(): Promise<void> {
    await this.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /**
   * Returns false for a version that can admit two holders, unless the cluster still has a single
   * member, whose leader is never replaced. The version stays unknown if the client has no
   * `maintenance` API, or if only etcd's root user may call it.
   */
  async #checkVersion(call: StoreCall | undefined): Promise<boolean> {
    const { maintenance, cluster } = this.#client;
    if (!maintenance || !cluster) return true;
    // If the server is down, the concurrent lease request reports the error.
    const status = await this.#run(call, () => maintenance.status()).catch(() => undefined);
    if (!status) return true;
    this.#caveat = caveatOf(status.version);
    this.#isVersionAccepted = !this.#caveat || this.#allowUnsafeVersion;
    if (this.#isVersionAccepted) return true;
    return (await this.#run(call, () => cluster.memberList({}))).members.length === 1;
  }

  /**
   * Same as `#ahead`, for a contender that has just joined. Concurrent joins share one read of the
   * queue's tail.
   */
  async #aheadOfLast(
    queue: string,
    asOf: AsOf,
    blockers: Blockers,
    call: StoreCall | undefined,
  ): Promise<readonly string[] | undefined> {
    if (blockers.roles === "any" && blockers.limit > 0) {
      const { kvs, more, places } = await this.#run(call, () =>
        this.#lists.read(`last ${queue}`, () => this.#readTail(queue)),
      );
      const place = places.get(asOf.before);
      if (place !== undefined) {
        const near = this.#keys.aheadIn(queue, kvs.slice(place + 1), asOf.before, blockers);
        if (near.length === blockers.limit || !more) return near;
      }
    }
    return this.#ahead(queue, asOf, blockers, call);
  }

  /** Reads the newest contenders, newest first, and indexes them by create revision. */
  async #readTail(queue: string) {
    const last = { ...this.#nearest(queue, MAX_ENTRIES_PER_PAGE), keys_only: true };
    const { kvs, more } = await this.#range(last, undefined);
    const places = new Map(kvs.map(({ create_revision }, at) => [create_revision, at]));
    return { kvs, more, places };
  }

  /**
   * Reads the refs of the blockers ahead of the contender created at the revision `before`. Returns
   * `undefined` if that contender is found to be gone.
   */
  async #ahead(
    queue: string,
    { revision, before }: AsOf,
    blockers: Blockers,
    call: StoreCall | undefined,
  ): Promise<readonly string[] | undefined> {
    const { roles, limit } = blockers;
    if (limit === 0) return [];
    if (roles === "any") {
      const max_create_revision = String(BigInt(before) - 1n);
      const request = { ...this.#nearest(queue, limit + 1), max_create_revision, revision };
      const { kvs, more } = await this.#range({ ...request, keys_only: true }, call);
      const near = this.#keys.aheadIn(queue, kvs, before, blockers);
      if (near.length === limit || !more) return near;
    }
    // Fall back to listing the whole queue. Concurrent callers share one listing.
    const all = await this.#run(call, () =>
      this.#lists.read(`${roles} ${queue}`, async () => {
        const entries = await this.#entries(queue, { limit: Infinity, keys_only: true }, undefined);
        const matching = entries.filter(({ key }) => this.#keys.hasRole(key, roles));
        const created = new Set(entries.map(({ create_revision }) => create_revision));
        return { created, newestFirst: matching.toReversed() };
      }),
    );
    if (!all.created.has(before)) return undefined;
    return this.#keys.aheadIn(queue, all.newestFirst, before, blockers);
  }

  /** Reads the first `limit` contenders in order, in pages that all use the same revision. */
  async #entries(
    queue: string,
    { limit, keys_only }: { readonly limit: number; readonly keys_only: boolean },
    call: StoreCall | undefined,
  ): Promise<readonly IKeyValue[]> {
    const found: IKeyValue[] = [];
    let revision = "0";
    let min_create_revision = "0";
    for (let isMore = true; isMore && found.length < limit;) {
      const pageSize = Math.min(limit + 1, keys_only ? MAX_KEYS_PER_PAGE : MAX_ENTRIES_PER_PAGE);
      const order = { sort_order: "Ascend", sort_target: "Create", limit: pageSize } as const;
      const page = { ...this.#rangeOf(queue), ...order, keys_only, min_create_revision, revision };
      const { kvs, more, header } = await this.#range(page, call);
      found.push(...kvs.filter(({ key }) => this.#keys.isIn(queue, key.toString())));
      if (revision === "0") revision = header.revision;
      isMore = more;
      min_create_revision = String(BigInt(kvs.at(-1)?.create_revision ?? 0) + 1n);
    }
    return found.slice(0, limit);
  }

  /** Builds a request for the newest `limit` keys of a queue, newest first. */
  #nearest(queue: string, limit: number) {
    const order = { sort_order: "Descend", sort_target: "Create", limit } as const;
    return { ...this.#rangeOf(queue), ...order };
  }

  #refOf(place: ContenderKey, revision: string): string {
    const name = this.#keys.keyOf(place).slice(this.#keys.prefixOf(place.queue).length);
    return `${name}@${revision}`;
  }

  #rangeOf(queue: string): { readonly key: Buffer; readonly range_end: Buffer } {
    const prefix = this.#keys.prefixOf(queue);
    return { key: Buffer.from(prefix), range_end: endOf(prefix) };
  }

  async #range(request: IRangeRequest, call: StoreCall | undefined) {
    return this.#run(call, () => this.#client.kv.range(request));
  }

  async #transact(compare: ICompare[], success: IRequestOp[], failure: IRequestOp[]) {
    return this.#client.kv.txn({ compare, success, failure });
  }

  /** Renews a lease on a new stream. Returns the TTL in seconds, or 0 if the lease has expired. */
  async #renew(leaseId: string): Promise<number> {
    const stream = await this.#client.leaseClient.leaseKeepAlive();
    try {
      return await new Promise<number>((resolve, reject) => {
        stream.on("data", ({ TTL }) => resolve(Number(TTL)));
        stream.on("error", reject);
        stream.on("end", () =>
          reject(new Error("etcd closed the stream before it renewed the lease")),
        );
        stream.write({ ID: leaseId });
      });
    } finally {
      stream.end();
    }
  }

  /** Remembers why gRPC cannot connect, because the client's circuit breaker soon hides that. */
  async #run<T>(call: StoreCall | undefined, operate: () => Promise<T>): Promise<T> {
    try {
      const result = await this.#calls.run(call, operate);
      this.#connectionError = undefined;
      return result;
    } catch (error) {
      const reason = describeClientError(error);
      if (reason.includes("UNAVAILABLE")) this.#connectionError = reason;
      throw error;
    }
  }
}

/** Entries per page. With the longest names and metadata, a page fits the client's 4 MiB limit. */
const MAX_ENTRIES_PER_PAGE = 500;

/** Reads per transaction. By default, etcd allows 128 operations in one. */
const MAX_READS_PER_BATCH = 50;

/** Entries per page without values. Each key has at most about 300 bytes. */
const MAX_KEYS_PER_PAGE = 5_000;

interface AsOf {
  /** The revision to read at. */
  readonly revision: string;
  /** The create revision of the contender whose blockers are read. */
  readonly before: string;
}

/** The create revision that etcd compares for a key that does not exist. */
const ABSENT = 0n;

function createdAt(key: Buffer, revision: bigint): ICompare {
  return { key, target: "Create", result: "Equal", create_revision: String(revision) };
}

function entriesOf({ responses }: ITxnResponse, at: number): readonly IKeyValue[] {
  return responses[at]?.response_range?.kvs ?? [];
}

function isRefusal(error: unknown): boolean {
  return REFUSALS.test(String(error));
}

/** Swallows the error for an unknown lease. Such a request definitely had no effect. */
function ignoreMissingLease(error: unknown): undefined {
  if (String(error).includes("requested lease not found")) return undefined;
  throw error;
}
