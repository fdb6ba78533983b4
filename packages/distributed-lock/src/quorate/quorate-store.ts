import {
  createRevision,
  type KeyRange,
  type KeyValue,
  type KvClient,
  KvError,
  type KvLease,
  type OperationResult,
  put,
  range,
  remove,
  type TransactionResult,
  utf8,
  type WriteOutcome,
} from "@quorate/kv";
import type { Clock } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { blockersOf } from "../core/admission.ts";
import { isNoticeQueue, noticeQueueOf } from "../core/tries.ts";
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
import { judgeFailedJoin, MAX_PLACES_PER_TRANSACTION } from "../store/failed-join.ts";
import type { Guarantees } from "../store/guarantees.ts";
import { StoreError } from "../store/store-error.ts";
import { hasMethods, wrongClient } from "../store/wrong-client.ts";
import { leaseOf, QueueKeys, sessionOf } from "./queue-keys.ts";

/** Options for `createQuorateStore`. */
export interface QuorateStoreOptions extends BackendOptions {
  /**
   * Prefix of all keys that the store writes. Locks with different prefixes are independent.
   *
   * @default "locks/"
   */
  readonly prefix?: string;
}

/** Dependencies of `createQuorateStore`, for tests and simulation. */
export interface QuorateStoreDependencies {
  /** Clock for timeouts and polling. @default systemClock */
  readonly clock?: Clock;
}

/** The methods of a `@quorate/kv` client that the store needs. */
export type QuorateClient = Pick<
  KvClient,
  "grantLease" | "range" | "revokeLease" | "timeToLive" | "transaction" | "watch"
>;

const CLIENT_METHODS: (keyof QuorateClient)[] = [
  "grantLease",
  "range",
  "revokeLease",
  "timeToLive",
  "transaction",
  "watch",
];
const CLIENT_REQUIREMENT =
  "createQuorateStore takes a client of @quorate/kv, such as `await connectKv(address)`";

const OPTION_RULES: OptionRules<QuorateStoreOptions> = {
  ...BACKEND_OPTION_RULES,
  prefix: is.string,
};

const DESCENDING = { target: "createRevision", order: "descending" } as const;
const ASCENDING = { target: "createRevision", order: "ascending" } as const;

/** Stores sessions as leases and contenders as keys in `@quorate/kv`. */
export class QuorateStore implements CoordinationStore, AsyncDisposable {
  readonly guarantees: Guarantees = {
    fencing: true,
    fifo: true,
    quorum: true,
    clockDependent: false,
  };
  readonly #client: QuorateClient;
  readonly #calls: BackendCalls;
  readonly #keys: QueueKeys;
  /** The leases of the sessions that this store object opened. It can renew no others. */
  readonly #leases = new Map<string, KvLease>();

  constructor(
    client: QuorateClient,
    given: QuorateStoreOptions,
    dependencies: QuorateStoreDependencies,
  ) {
    if (!hasMethods(client, CLIENT_METHODS)) throw wrongClient(CLIENT_REQUIREMENT, client);
    const options = validate.options("createQuorateStore", given, OPTION_RULES);
    const clock = validatedClock("createQuorateStore", dependencies);
    this.#client = client;
    this.#calls = new BackendCalls(clock, backendTimeouts(options), isRefusal);
    this.#keys = new QueueKeys(options.prefix ?? "locks/");
  }

  get connectionError(): string | undefined {
    const client: QuorateClient & { explain?(): string[] } = this.#client;
    return client.explain?.().join("; ") || undefined;
  }

  /** Rounds the TTL up to seconds, the unit of leases. */
  async openSession(ttlMs: number, call?: StoreCall): Promise<StoreSession> {
    const options = { ttlSeconds: Math.ceil(ttlMs / 1_000), keepAlive: false, ...call };
    const lease = await this.#calls.run(call, () => this.#client.grantLease(options));
    const id = sessionOf(lease.id);
    this.#leases.set(id, lease);
    return { id, ttlMs: lease.ttlSeconds * 1_000 };
  }

  async keepAlive(sessionId: string, call?: StoreCall): Promise<Renewal> {
    const lease = this.#leases.get(sessionId);
    if (!lease) return this.#ended(sessionId, call);
    try {
      const ttlSeconds = await this.#calls.run(call, () => lease.keepAliveOnce(call));
      return { ttlMs: ttlSeconds * 1_000 };
    } catch (error) {
      // A lease that the client reports as lost cannot be renewed, even if the server still has it.
      if (lease.lost.aborted || isGone(error)) return this.#ended(sessionId, call);
      throw error;
    }
  }

  async closeSession(sessionId: string, call?: StoreCall): Promise<void> {
    const lease = this.#leases.get(sessionId);
    const outcome = await this.#calls.run(call, () =>
      lease ? lease.revoke(call) : this.#client.revokeLease(leaseOf(sessionId), call),
    );
    if (outcome.kind !== "committed" && outcome.reason !== "lease-not-found") {
      throw writeError(outcome);
    }
    this.#leases.delete(sessionId);
  }

  async join(request: JoinRequest, call?: StoreCall): Promise<ContenderStatus | "refused"> {
    const { queue, sessionId, metadata, blockers } = request;
    const key = this.#keys.keyOf(request);
    const joined = await this.#transact(
      {
        compares: [
          createRevision(key, "=", 0),
          createRevision(this.#keys.leftKeyOf(request), "=", 0),
        ],
        success: [
          put(key, metadata, { lease: leaseOf(sessionId) }),
          range(key, { keysOnly: true }),
          // One extra entry, because the range may include the new contender itself.
          this.#nearest(queue, blockers, blockers.limit + 1),
        ],
        failure: [range(key, { keysOnly: true })],
      },
      call,
    );
    if (joined === "no-lease") return "refused";
    const found = joined.results.filter(({ kind }) => kind === "range").map(entriesOf);
    const own = found[0]?.[0];
    if (!own) return "refused";
    const standing = { token: BigInt(own.createRevision), ref: this.#keys.refOf(queue, own) };
    if (!joined.succeeded) {
      const { revision } = joined;
      return { ...standing, ahead: await this.#ahead(queue, own, blockers, revision, call) };
    }
    const others = (found[1] ?? []).filter((each) => each.createRevision < own.createRevision);
    const ahead = others.slice(0, blockers.limit).map((each) => this.#keys.refOf(queue, each));
    return { ...standing, ahead };
  }

  async joinIfFree(
    { places, metadata, totalPermits }: AdmissionRequest,
    call?: StoreCall,
  ): Promise<readonly Admission[] | "busy" | "undecided" | "refused"> {
    if (places.length > MAX_PLACES_PER_TRANSACTION) return "undecided";
    const keys = this.#keys;
    const lease = leaseOf(places[0]!.sessionId);
    const blockers = (place: ContenderKey): KeyRange =>
      keys.rangeOf(place.queue, blockersOf(place.role).roles);
    const guards = (place: ContenderKey): (string | KeyRange)[] => [
      keys.keyOf(place),
      keys.leftKeyOf(place),
      blockers(place),
    ];
    // If a guard fails, four reads per place show why: its own key, from an earlier copy of this
    // request; its tombstone; a blocker; or the notice of a try that may still leave.
    const reads = places.flatMap((place) => [
      ...guards(place),
      keys.rangeOf(noticeQueueOf(place.queue), "any"),
    ]);
    const result = await this.#transact(
      {
        compares: places.flatMap(guards).map((key) => createRevision(key, "=", 0)),
        success: places.flatMap((place) => [
          put(keys.keyOf(place), metadata, { lease }),
          range(keys.keyOf(place), { keysOnly: true }),
        ]),
        failure: reads.map((key) => range(key, { keysOnly: true, limit: 1 })),
      },
      call,
    );
    if (result === "no-lease") return "refused";
    const found = result.results
      .filter(({ kind }) => kind === "range")
      .map((each) => entriesOf(each)[0]);
    const admit = (own: readonly KeyValue[]): Admission[] =>
      own.map((entry, at) => {
        return {
          token: BigInt(entry.createRevision),
          ref: keys.refOf(places[at]!.queue, entry),
          alongside: [],
        };
      });
    if (result.succeeded) return admit(found as KeyValue[]);
    const states = places.map((_, at) => {
      const [own, left, blocker, notice] = found.slice(4 * at);
      return { own, isLeft: left !== undefined, isTaken: blocker !== undefined && !notice };
    });
    const verdict = judgeFailedJoin(states, totalPermits);
    return verdict === "joined" ? admit(states.map(({ own }) => own!)) : verdict;
  }

  async standing(
    place: ContenderKey,
    blockers: Blockers,
    call?: StoreCall,
  ): Promise<Pick<ContenderStatus, "ahead"> | "gone"> {
    const key = { key: this.#keys.keyOf(place), rangeEnd: "" };
    const found = await this.#calls.run(call, () =>
      this.#client.range(key, { keysOnly: true, ...call }),
    );
    const [own] = found.kvs;
    if (!own) return "gone";
    return { ahead: await this.#ahead(place.queue, own, blockers, found.revision, call) };
  }

  async leave(place: ContenderKey, token: bigint | undefined, call?: StoreCall): Promise<void> {
    const key = this.#keys.keyOf(place);
    const compares = token === undefined ? [] : [createRevision(key, "=", Number(token))];
    const mark = put(this.#keys.leftKeyOf(place), "", { lease: leaseOf(place.sessionId) });
    const success = token === undefined ? [remove(key), mark] : [remove(key)];
    await this.#transact({ compares, success, failure: [] }, call);
  }

  async contenders(queue: string, limit: number, call?: StoreCall): Promise<readonly Contender[]> {
    const all = this.#keys.rangeOf(queue, "any");
    const found = await this.#calls.run(call, () =>
      this.#client.range(all, { sort: ASCENDING, limit, ...call }),
    );
    return found.kvs.map((entry) => this.#keys.contenderOf(queue, entry));
  }

  async queues(call?: StoreCall): Promise<readonly string[]> {
    const queues: string[] = [];
    for (let keys = this.#keys.all; ;) {
      const { kvs } = await this.#calls.run(call, () =>
        this.#client.range(keys, { limit: 1, keysOnly: true, ...call }),
      );
      const [first] = kvs;
      if (!first) return queues;
      const queue = this.#keys.queueOf(first.key);
      if (!isNoticeQueue(queue)) queues.push(queue);
      keys = { ...keys, key: this.#keys.rangeOf(queue, "any").rangeEnd };
    }
  }

  async whenGone(queue: string, ref: string, call?: StoreCall): Promise<void> {
    const { key, revision } = this.#keys.parsedRef(queue, ref);
    const one = { key, rangeEnd: "" };
    await this.#calls.wait(call, {
      listen: (wake) => this.#listen(one, { noPuts: true }, wake),
      look: async () => {
        const { kvs } = await this.#calls.run(call, () =>
          this.#client.range(one, { keysOnly: true, ...call }),
        );
        return kvs[0]?.createRevision === revision ? this.#calls.pollMs : "over";
      },
    });
  }

  async whenJoined(queue: string, call?: StoreCall): Promise<void> {
    const all = this.#keys.rangeOf(queue, "any");
    await this.#calls.wait(call, {
      listen: (wake) => this.#listen(all, { noDeletes: true }, wake),
      look: async () => {
        const { count } = await this.#calls.run(call, () =>
          this.#client.range(all, { countOnly: true, ...call }),
        );
        return count > 0 ? "over" : this.#calls.pollMs;
      },
    });
  }

  async readRecord(queue: string, call?: StoreCall): Promise<string | undefined> {
    const key = { key: this.#keys.recordKeyOf(queue), rangeEnd: "" };
    const { kvs } = await this.#calls.run(call, () => this.#client.range(key, { ...call }));
    return kvs[0] && utf8(kvs[0].value);
  }

  async writeRecord(
    place: ContenderKey,
    token: bigint,
    record: string,
    call?: StoreCall,
  ): Promise<"written" | "gone"> {
    // An absent key has the create revision 0, so that token would match it.
    if (token < 1n) return "gone";
    const isQueued = createRevision(this.#keys.keyOf(place), "=", Number(token));
    const write = put(this.#keys.recordKeyOf(place.queue), record);
    const result = await this.#transact(
      { compares: [isQueued], success: [write], failure: [] },
      call,
    );
    return result !== "no-lease" && result.succeeded ? "written" : "gone";
  }

  async stop(): Promise<void> {
    this.#calls.close();
  }

  async close(): Promise<void> {
    await this.stop();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** Revokes a session that can no longer be renewed, so that `expired` is true on the server. */
  async #ended(sessionId: string, call: StoreCall | undefined): Promise<"expired"> {
    await this.closeSession(sessionId, call);
    return "expired";
  }

  /** Builds a read of the last `limit` contenders that match `roles`, newest first. */
  #nearest(queue: string, { roles }: Blockers, limit: number) {
    return range(this.#keys.rangeOf(queue, roles), { sort: DESCENDING, limit, keysOnly: true });
  }

  /** Reads the refs of the contenders ahead of `own` at `revision`, nearest first. */
  async #ahead(
    queue: string,
    own: KeyValue,
    { roles, limit }: Blockers,
    revision: number,
    call: StoreCall | undefined,
  ): Promise<readonly string[]> {
    if (limit === 0) return [];
    const before = { maxCreateRevision: own.createRevision - 1, revision };
    const options = { sort: DESCENDING, limit, keysOnly: true, ...before, ...call };
    const { kvs } = await this.#calls.run(call, () =>
      this.#client.range(this.#keys.rangeOf(queue, roles), options),
    );
    return kvs.map((entry) => this.#keys.refOf(queue, entry));
  }

  /**
   * Runs a transaction, and rejects unless it commits. Returns `no-lease` if it had no effect
   * because its lease does not exist.
   */
  async #transact(
    transaction: Parameters<KvClient["transaction"]>[0],
    call: StoreCall | undefined,
  ): Promise<TransactionResult | "no-lease"> {
    const outcome = await this.#calls.run(call, () => this.#client.transaction(transaction, call));
    if (outcome.kind === "committed") return outcome.result;
    if (outcome.reason === "lease-not-found") return "no-lease";
    throw writeError(outcome);
  }

  async #listen(
    keys: { readonly key: string | Uint8Array; readonly rangeEnd: string | Uint8Array },
    filter: { readonly noPuts?: true; readonly noDeletes?: true },
    wake: () => void,
  ): Promise<() => void> {
    const watch = this.#client.watch(keys, filter);
    // A failed watch also wakes the waiter, which then checks again.
    watch.next().then(wake, wake);
    await watch.started;
    return () => void watch.return?.();
  }
}

function entriesOf(result: OperationResult): readonly KeyValue[] {
  return result.kind === "range" ? result.kvs : [];
}

/** Error codes of `@quorate/kv` for which a retry cannot succeed. */
const REFUSALS: readonly string[] = [
  "invalid-option",
  "key-too-large",
  "lease-ttl-too-large",
  "no-space",
  "request-too-large",
  "result-too-large",
  "stopped",
  "unsupported-version",
];

function isRefusal(error: unknown): boolean {
  return error instanceof KvError && REFUSALS.includes(error.code);
}

function isGone(error: unknown): boolean {
  const cause = error instanceof StoreError ? error.cause : error;
  return cause instanceof KvError && cause.code === "lease-not-found";
}

function writeError(
  outcome: Exclude<WriteOutcome<unknown>, { readonly kind: "committed" }>,
): StoreError {
  const code = REFUSALS.includes(outcome.reason) ? "refused" : "unreachable";
  const error = new StoreError(
    code,
    `the outcome of the write is ${outcome.kind}: ${outcome.reason}`,
  );
  return outcome.kind === "unknown" ? markMaybeApplied(error) : error;
}
