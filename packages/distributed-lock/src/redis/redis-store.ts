import type { Clock } from "@quorate/runtime";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import { unlessAborted } from "../cancellation.ts";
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
  Departure,
  ContenderStatus,
  StoreCall,
  StoreSession,
} from "../store/coordination-store.ts";
import type { Guarantees } from "../store/guarantees.ts";
import type { ErrorEmitter } from "../store/outlive-errors.ts";
import { StoreError } from "../store/store-error.ts";
import { adaptClient } from "./adapt-client.ts";
import { Bursts } from "./bursts.ts";
import { type ConnectionErrors, trackConnectionErrors } from "./connection-errors.ts";
import { type ClientAdapter, isReadOnly, isRefusal } from "./redis-client.ts";
import { RedisKeys } from "./redis-keys.ts";
import {
  parseAdmissions,
  parseBurst,
  parseFront,
  parseInteger,
  parseJoin,
  parsePair,
  parsePresence,
  parseString,
  parseStrings,
  parseWithPolicy,
  ROLE_LETTERS,
  toContender,
} from "./replies.ts";
import {
  CONTENDERS,
  describeRun,
  END_SESSION,
  JOIN,
  KEEP_ALIVE,
  LEAVE,
  OPEN_SESSION,
  PERMIT_FRONT,
  POLL,
  READ_CHANNEL_PREFIX,
  READ_RECORD,
  type Script,
  STANDING,
  TIME_LEFT,
  WRITE_RECORD,
} from "./scripts.ts";
import { type Presence, SharedPolls } from "./shared-polls.ts";
import { Subscriptions } from "./subscriptions.ts";

/** Options for `createRedisStore`. */
export interface RedisStoreOptions extends BackendOptions {
  /**
   * Namespace of the store's keys and channels: a non-empty string without braces. It becomes their
   * hash tag, so one shard of a cluster holds them all. Stores share locks only if they have the
   * same `prefix` and their clients have the same `keyPrefix` and database.
   *
   * @default "quorate:locks"
   */
  readonly prefix?: string;
  /**
   * The reaction to a server with an `allkeys-*` eviction policy. Evicting a held lock lets a second
   * holder in. The policy is read whenever a session is opened or renewed. `guarantees.caveat`
   * describes the risk in both modes, and also reports a policy that cannot be read.
   *
   * - `reject`: holders lose their locks, and acquiring one rejects with `refused`.
   * - `allow`: grant locks anyway.
   *
   * @default "reject"
   */
  readonly eviction?: "reject" | "allow";
  /**
   * Accepts `atMostOnce` in `locks.once`, which otherwise rejects with `refused`. A tick can then
   * start twice after a failover, or after a crash without `appendonly yes` and `appendfsync always`.
   *
   * @default false
   */
  readonly allowLostTicks?: boolean;
}

/** Dependencies of the Redis store that tests can replace. */
export interface RedisStoreDependencies {
  /** Used for timeouts and polling. Sessions expire by the server's clock. @default systemClock */
  readonly clock?: Clock;
}

const OPTION_RULES: OptionRules<RedisStoreOptions> = {
  ...BACKEND_OPTION_RULES,
  prefix: {
    expected: "a non-empty string without braces",
    accepts: (value) => typeof value === "string" && /^[^{}]+$/.test(value),
  },
  eviction: is.oneOf("reject", "allow"),
  allowLostTicks: is.boolean,
};

const AT_MOST_ONCE_REFUSAL =
  "Redis cannot guarantee atMostOnce, because a crash or failover can lose the record of a started " +
  "tick. Use another store, or pass allowLostTicks: true to createRedisStore to accept the risk";

/** The `volatile-*` policies evict only keys with a TTL, of which none decides who holds a lock. */
function evictionCaveat(policy: string): string | undefined {
  if (policy === "noeviction" || policy.startsWith("volatile-")) return undefined;
  const risk = "evict a held lock when it runs out of memory, which lets a second holder in";
  return policy === "unknown"
    ? `Redis may ${risk}: its maxmemory-policy could not be read. Allow the INFO command`
    : `Redis can ${risk}: its maxmemory-policy is ${policy}. Set it to noeviction or volatile-lru, ` +
        "or store the locks on another server";
}

/** A `CoordinationStore` on one Redis primary, or on one shard of a cluster. */
export class RedisStore implements CoordinationStore, AsyncDisposable {
  readonly atMostOnceRefusal: string | undefined;
  readonly #client: ClientAdapter;
  readonly #errors: ConnectionErrors;
  readonly #calls: BackendCalls;
  readonly #bursts = new Bursts((requests: readonly JoinRequest[]) => this.#joinBurst(requests));
  readonly #keys: RedisKeys;
  readonly #eviction: "reject" | "allow";
  readonly #polls: SharedPolls;
  readonly #subscriptions: Subscriptions;
  /** The eviction policy when a session was last opened or renewed. */
  #policy = "noeviction";

  constructor(
    client: ErrorEmitter,
    options: RedisStoreOptions,
    dependencies: RedisStoreDependencies,
  ) {
    this.#client = adaptClient(client);
    const checked = validate.options("createRedisStore", options, OPTION_RULES);
    const clock = validatedClock("createRedisStore", dependencies);
    this.atMostOnceRefusal = checked.allowLostTicks ? undefined : AT_MOST_ONCE_REFUSAL;
    this.#errors = trackConnectionErrors(client);
    this.#calls = new BackendCalls(clock, backendTimeouts(checked), isRefusal, isReadOnly);
    this.#keys = new RedisKeys(checked.prefix ?? "quorate:locks");
    this.#eviction = checked.eviction ?? "reject";
    this.#polls = new SharedPolls(clock, (queue, refs) => this.#pollAll(queue, refs));
    this.#subscriptions = new Subscriptions(this.#client, clock, async () =>
      parseString(await this.#run(READ_CHANNEL_PREFIX, [this.#keys.deadlines], [])),
    );
  }

  get guarantees(): Guarantees {
    const caveat = evictionCaveat(this.#policy);
    return {
      fencing: false,
      fifo: true,
      quorum: false,
      clockDependent: true,
      ...(caveat && { caveat }),
    };
  }

  get connectionError(): string | undefined {
    return this.#errors.last;
  }

  async openSession(ttlMs: number, call?: StoreCall): Promise<StoreSession> {
    const id = globalThis.crypto.randomUUID();
    const grantedMs = Math.ceil(ttlMs);
    const values = [id, String(grantedMs), this.#eviction];
    const reply = await this.#run(OPEN_SESSION, this.#keys.forSession(id), values, call);
    const [policy, ...expired] = parseWithPolicy(reply);
    this.#policy = policy;
    if (this.#eviction === "reject" && policy.startsWith("allkeys-")) {
      const optOut = 'To accept the risk, pass eviction: "allow" to createRedisStore';
      throw new StoreError("unsupported", `${evictionCaveat(policy)}. ${optOut}`);
    }
    // Cleanup runs in the background. If it fails, the next session that is opened repeats it.
    for (const sessionId of expired) void this.closeSession(sessionId).catch(() => {});
    return { id, ttlMs: grantedMs };
  }

  async keepAlive(sessionId: string, call?: StoreCall): Promise<Renewal> {
    const keys = this.#keys.forRenewal(sessionId);
    const reply = await this.#run(KEEP_ALIVE, keys, [sessionId, this.#eviction], call);
    const [policy, ttl, ...places] = parseWithPolicy(reply);
    this.#policy = policy;
    if (ttl === undefined) return "expired";
    const contenders = places.map(parsePair).map(([id, queue]) => ({ queue, id }));
    return { ttlMs: parseInteger(ttl), contenders };
  }

  /** The first script makes all contenders of the session count as gone. The rest delete them. */
  async closeSession(sessionId: string, call?: StoreCall): Promise<void> {
    const keys = this.#keys.forSession(sessionId);
    for (;;) {
      const places = parseStrings(await this.#run(END_SESSION, keys, [sessionId], call));
      if (places.length === 0) return;
      const removals = places.map(parsePair).map(([id, queue]) => {
        return this.#leave(
          [{ place: { queue, sessionId, id, role: "exclusive" }, token: undefined }],
          call,
        );
      });
      await Promise.all(removals);
    }
  }

  /**
   * Like `leave`, ignores the abort signal, because a script cannot be cancelled once it is sent,
   * and settles within the request timeout. The signal is created lazily, and reading it would add
   * a tenth to the client's CPU time for an uncontended lock.
   */
  join(request: JoinRequest): Promise<ContenderStatus | "refused"> {
    const { queue, sessionId, role, blockers, totalPermits = 1 } = request;
    const isPlain = role === "exclusive" && blockers.roles === "any" && blockers.limit === 1;
    if (!isPlain) return this.#join(request);
    // Consecutive joins of one session to one queue can share a script call.
    return this.#bursts.add(`${sessionId} ${totalPermits} ${queue}`, request);
  }

  joinIfFree(request: AdmissionRequest): Promise<readonly Admission[] | "busy" | "refused"> {
    return this.#joinTogether("try", request);
  }

  joinAll(request: AdmissionRequest): Promise<readonly Admission[] | "busy" | "refused"> {
    return this.#joinTogether("all", request);
  }

  async standing(
    { queue, id }: ContenderKey,
    blockers: Blockers,
    call?: StoreCall,
  ): Promise<Pick<ContenderStatus, "ahead"> | "gone"> {
    const values = [id, blockers.roles, `${blockers.limit}`];
    const reply = await this.#run(STANDING, this.#keys.forQueue(queue), values, call);
    const [ref, ...ahead] = parseStrings(reply);
    return ref === undefined ? "gone" : { ahead };
  }

  leave(place: ContenderKey, token: bigint | undefined): Promise<void> {
    return this.#leave([{ place, token }]);
  }

  leaveAll(departures: readonly Departure[]): Promise<void> {
    return this.#leave(departures);
  }

  async contenders(
    queue: string,
    limit: number,
    call?: StoreCall,
    known?: readonly Contender[],
  ): Promise<readonly Contender[]> {
    if (known) {
      // The reply omits the contenders in `known`, so it is cheap to ask for as many waiters as
      // holders.
      const values = [`${2 * limit}`, ...describeRun(known.map(({ ref }) => ref))];
      const keys = this.#keys.forQueue(queue, "permits");
      return parseFront(await this.#run(PERMIT_FRONT, keys, values, call), queue, known);
    }
    const reply = await this.#run(CONTENDERS, this.#keys.forQueue(queue), [String(limit)], call);
    return parseStrings(reply).map((entry) => toContender(queue, ...parsePair(entry)));
  }

  async whenGone(queue: string, ref: string, call?: StoreCall): Promise<void> {
    const poller = this.#polls.poller(queue, ref);
    try {
      await this.#calls.wait(call, {
        listen: (wake) => this.#subscriptions.listen(`gone:${ref}`, wake, call?.signal),
        look: async () => {
          const shared = call?.signal ? unlessAborted(call.signal, poller.poll()) : poller.poll();
          return (await shared) ?? this.#pollOne(queue, ref, call);
        },
      });
    } finally {
      poller.stop();
    }
  }

  async whenJoined(queue: string, call?: StoreCall): Promise<void> {
    await this.#calls.wait(call, {
      listen: (wake) => this.#subscriptions.listen(`joined:${queue}`, wake),
      look: async () => {
        const contenders = await this.contenders(queue, 1, call);
        return contenders.length > 0 ? "over" : this.#calls.pollMs;
      },
    });
  }

  async readRecord(queue: string, call?: StoreCall): Promise<string | undefined> {
    const reply = await this.#run(READ_RECORD, [this.#keys.record(queue)], [], call);
    return reply === null ? undefined : parseString(reply);
  }

  async writeRecord(
    { queue, id }: ContenderKey,
    token: bigint,
    record: string,
    call?: StoreCall,
  ): Promise<"written" | "gone"> {
    const keys = [...this.#keys.forQueue(queue), this.#keys.record(queue)];
    const reply = await this.#run(WRITE_RECORD, keys, [id, String(token), record], call);
    return parseInteger(reply) === 1 ? "written" : "gone";
  }

  async close(): Promise<void> {
    this.#bursts.flush();
    this.#calls.close();
    this.#subscriptions.close();
  }

  stop(): Promise<void> {
    return this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Nothing is published when a session expires, so the next poll is just after its deadline. */
  async #pollOne(queue: string, ref: string, call?: StoreCall): Promise<number | "over"> {
    const reply = await this.#run(TIME_LEFT, this.#keys.forQueue(queue), [ref], call);
    const remainingMs = parseInteger(reply);
    return remainingMs < 0 ? "over" : remainingMs + 1;
  }

  async #pollAll(queue: string, watched: readonly string[]): Promise<Presence> {
    // A ref starts with its token, which always has 16 digits, so this is the order of the queue.
    const refs = watched.toSorted();
    const values = [...describeRun(refs), `${this.#calls.pollMs}`];
    return parsePresence(
      await this.#run(POLL, this.#keys.forQueue(queue, "permits"), values),
      refs,
    );
  }

  async #join(request: JoinRequest): Promise<ContenderStatus | "refused"> {
    const { queue, id, role, metadata, blockers } = request;
    const values = [ROLE_LETTERS[role], queue, id, metadata, blockers.roles, `${blockers.limit}`];
    return parseJoin(await this.#run(JOIN, this.#keys.forJoin([request], 1), values));
  }

  async #joinBurst(requests: readonly JoinRequest[]): Promise<(ContenderStatus | "refused")[]> {
    const first = requests[0]!;
    const { queue, totalPermits = 1 } = first;
    if (requests.length === 1 && totalPermits === 1) return [await this.#join(first)];
    const values = ["burst", queue, `${totalPermits}`];
    for (const { id, metadata } of requests) values.push(id, metadata);
    const reply = await this.#run(JOIN, this.#keys.forJoin([first], totalPermits), values);
    return parseBurst(reply, requests.length);
  }

  async #joinTogether(
    branch: "try" | "all",
    { places, metadata, totalPermits }: AdmissionRequest,
  ): Promise<readonly Admission[] | "busy" | "refused"> {
    const values = [branch, ROLE_LETTERS[places[0]!.role], metadata, `${totalPermits}`];
    for (const { id, queue } of places) values.push(`${id}\n${queue}`);
    const reply = await this.#run(JOIN, this.#keys.forJoin(places, totalPermits), values);
    return parseAdmissions(reply, places);
  }

  async #leave(departures: readonly Departure[], call?: StoreCall): Promise<void> {
    const values: string[] = [];
    for (const { place, token } of departures)
      values.push(`${place.id}\n${place.queue}`, `${token ?? ""}`);
    await this.#run(LEAVE, this.#keys.forLeave(departures), values, call);
  }

  /** Runs a script within the request timeout, after the joins that `#bursts` holds back. */
  #run(script: Script, keys: string[], values: string[], call?: StoreCall): Promise<unknown> {
    this.#bursts.flush();
    return this.#calls.run(call, () => {
      const advice = this.#client.closedAdvice();
      if (advice !== undefined) throw new StoreError("refused", `The client is closed: ${advice}`);
      return this.#client.evalSha(script.sha, keys, values).catch((error: unknown) => {
        // NOSCRIPT means that the server has not cached the script, so it did not run.
        if (!messageOf(error).includes("NOSCRIPT")) throw error;
        return this.#client.eval(script.source, keys, values);
      });
    });
  }
}
