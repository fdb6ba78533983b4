import type { Clock } from "@quorate/runtime";
import { describeValue, is, type Rule } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { ReplicatedLog } from "../../replicated-log.ts";
import { ReplicationError, type ReplicationErrorCode } from "../../replication-error.ts";
import type { BatchRouter } from "../calls/batch-router.ts";
import type { Program } from "../definition/definition.ts";
import { POSITION_RULE } from "../entries/position.ts";
import { encodeBatch, hasKey, SMALL_ENTRY_BYTES } from "../entries/entry.ts";
import {
  encodeDetailed,
  encodeResult,
  MAX_RESULT_BYTES,
  splitResults,
} from "../entries/sent-results.ts";
import { type ActionHistory, isChosen } from "../history/action-history.ts";
import { actionsIn, type PastRounds } from "../history/past-rounds.ts";
import {
  ATTEMPT_MS,
  type CallsRequest,
  type ChangesRequest,
  CLIENT_PREFIX,
  CLIENT_PROTOCOL,
  type Cursor,
  encode,
  EVENTS_PROTOCOL,
  type EventsRequest,
  type FeedRequest,
  LARGEST_REQUEST_BYTES,
  NO_HISTORY,
  type QueryRequest,
  type Reply,
  type Request,
  type WakeRequest,
} from "../protocol/client-protocol.ts";
import { isKey } from "../protocol/idempotency-key.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";
import type { SlowCalls } from "../rounds/slow-calls.ts";
import { Submission } from "../rounds/submission.ts";
import type { Watchdog } from "../rounds/watchdog.ts";
import { runQuery } from "../state/run-action.ts";
import { decodeValue } from "../state/state-codec.ts";
import type { TopicHub } from "../topics/topic-hub.ts";
import type { ClientResults } from "./client-results.ts";
import { QueryTurns } from "./query-turns.ts";
import { SERVED, ServedCalls } from "./served-calls.ts";
import { SlowQueries } from "./slow-queries.ts";

/** Limits on the clients of one node. */
export interface ClientLimits {
  /**
   * Connected clients that have sent a request. A further one tries another node.
   *
   * @default 1_000
   */
  readonly maxClients?: number | undefined;
  /**
   * Size of the arguments of a call or a query, from 256 KiB to 8 MiB. A larger one is rejected
   * as `too-large`.
   *
   * @default 1_048_576
   */
  readonly maxRequestBytes?: number | undefined;
}

/** The minimum leaves room for a batch of small calls. */
export const CLIENT_LIMITS_RULE: Rule = is.options<ClientLimits>({
  maxClients: is.integer({ min: 1, max: 10_000 }),
  maxRequestBytes: is.integer({ min: 256 * 1024, max: LARGEST_REQUEST_BYTES }),
});

interface Parts {
  readonly program: Program;
  readonly limits: ClientLimits;
  readonly maxCommandBytes: number;
  readonly log: ReplicatedLog<Replica>;
  readonly transport: Transport;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly router: BatchRouter;
  readonly watchdog: Watchdog;
  readonly slowCalls: SlowCalls;
  readonly results: ClientResults;
  readonly history: ActionHistory;
  /** Undefined if the definition has no events. */
  readonly hub: TopicHub | undefined;
  /** Undefined without a stored history. */
  readonly feed:
    | {
        serve(after: string | undefined, signal: AbortSignal): Promise<Reply>;
        pastRounds: PastRounds;
      }
    | undefined;
  readonly clock: Clock;
  /** Resolves when the state has every acknowledged call. */
  readonly catchUp: (timeoutMs: number) => Promise<void>;
}

const DEFAULT_REQUEST_BYTES = 1024 * 1024;
const MAX_CHANGES_BYTES = 1024 * 1024;

/** Serves the clients of `connect()`. It makes one attempt per request, and the client retries. */
export class ClientServer {
  readonly #traced: ServedCalls;
  readonly #parts: Parts;
  readonly #clients = new Set<string>();
  readonly #subscriptions: Unsubscribe[];
  readonly #turns: QueryTurns;
  readonly #slowQueries: SlowQueries;
  #batchesInFlight = 0;
  #calls = 0;

  constructor(parts: Parts) {
    const { transport } = parts;
    this.#parts = parts;
    this.#traced = new ServedCalls(parts.clock);
    parts.log.machine.observe(this.#traced);
    this.#turns = new QueryTurns(parts.clock);
    this.#slowQueries = new SlowQueries(parts);
    this.#subscriptions = [
      transport.onRequest(CLIENT_PROTOCOL, async (from, bytes, signal) =>
        encode(this.#refusal(from) ?? (await this.#serve(from, bytes, signal))),
      ),
      transport.onRequest(EVENTS_PROTOCOL, async (from, bytes, signal) =>
        encode(this.#refusal(from) ?? (await this.#events(from, bytes, signal))),
      ),
      transport.onPeer(({ peer, state }) => state === "down" && this.#clients.delete(peer)),
    ];
  }

  get clients(): number {
    return this.#clients.size;
  }

  /** The number of clients' calls that have run while this node was serving them. */
  get calls(): number {
    return this.#calls;
  }

  get isIdle(): boolean {
    return this.#batchesInFlight === 0;
  }

  stop(): void {
    for (const unsubscribe of this.#subscriptions) unsubscribe();
  }

  /** Registers a client, or returns the reply for one that exceeds `maxClients`. */
  #refusal(from: string): Reply | undefined {
    const { maxClients = 1_000 } = this.#parts.limits;
    if (!this.#clients.has(from) && this.#clients.size >= maxClients) {
      return retry("overloaded", `it already has ${maxClients} clients (maxClients)`);
    }
    this.#clients.add(from);
    return undefined;
  }

  async #serve(from: string, bytes: Uint8Array, signal: AbortSignal): Promise<Reply> {
    const { maxRequestBytes = DEFAULT_REQUEST_BYTES } = this.#parts.limits;
    if (bytes.length > maxRequestBytes) {
      const message = `the request takes ${bytes.length} bytes, and maxRequestBytes is ${maxRequestBytes}`;
      return { kind: "rejected", problem: { code: "too-large", message } };
    }
    const request = decodeValue(bytes) as Request;
    if ((request.kind === "calls" || request.kind === "many-calls") && isWellFormed(request))
      return this.#serveCalls(request, bytes, signal);
    // Queries share their read barriers and their turns.
    if (request.kind === "query" || request.kind === "indexed-query")
      return (
        this.#obstacle() ??
        this.#parts.readiness.track(outsideTraces(() => this.#query(from, request, signal)))
      );
    if (request.kind === "changes") return this.#obstacle() ?? this.#chosenChanges(request, signal);
    if (request.kind === "feed" && isFeedRequest(request)) {
      const { feed } = this.#parts;
      const problem = { code: "invalid-option", message: NO_HISTORY } as const;
      if (!feed) return { kind: "retry", problem, mayBeApplied: false, isPermanent: true };
      return this.#obstacle() ?? feed.serve(request.after, signal);
    }
    return retry("unavailable", "it does not understand the request");
  }

  /** Returns a retry reply if this node cannot serve now. It does not wait, since another may. */
  #obstacle(): Reply | undefined {
    const { readiness, log } = this.#parts;
    if (readiness.isStopping) return retry("unavailable", "it is stopping");
    if (readiness.isReadable && log.status().leader !== undefined) return undefined;
    const { code, message } = readiness.unavailable("it cannot serve");
    return retry(code === "stopped" ? "unavailable" : code, message);
  }

  async #serveCalls(request: CallsRequest, bytes: Uint8Array, signal: AbortSignal): Promise<Reply> {
    const reply =
      this.#earlierOutcome(request) ??
      this.#obstacle() ??
      this.#missingActions(request) ??
      this.#keyObstacle(request);
    if (reply) return reply;
    if (request.kind === "many-calls" && !this.#parts.peers.isLeaderUpgraded)
      return retry("unavailable", "its leader may run release 0.3.0, which needs smaller batches");
    this.#batchesInFlight++;
    try {
      if (SERVED.hasSubscribers)
        return await this.#traced.trace(request, () => this.#propose(request, bytes, signal));
      return await this.#propose(request, bytes, signal);
    } finally {
      this.#batchesInFlight--;
      this.#parts.readiness.notify();
    }
  }

  async #propose(request: CallsRequest, bytes: Uint8Array, signal: AbortSignal): Promise<Reply> {
    const { program, log, peers, readiness, router, clock, maxCommandBytes } = this.#parts;
    const { caller, sequence, calls } = request;
    const deadlineMs = clock.now() + ATTEMPT_MS;
    if (peers.hasOwnClockJumped) await peers.poll();
    if (!(await readiness.wait(deadlineMs))) return retry("unavailable", readiness.describe());
    const { version } = program;
    const { timeMs } = peers;
    const mayBeSlow = request.mayBeSlow === true;
    const batch = { kind: "batch", caller, sequence, version, timeMs, calls } as const;
    const isRepeat = mayBeSlow || request.isRepeat === true;
    const submission = new Submission(batch, { bytes: encodeBatch(batch, bytes), isRepeat });
    const { length } = submission.bytes;
    if (length > maxCommandBytes) {
      const message = `the call takes ${length} bytes, which exceeds log.maxCommandBytes`;
      return { kind: "rejected", problem: { code: "too-large", message } };
    }
    this.#traced.submitted(submission);
    // A retry would queue a second copy behind a large batch, so the leader waits for as long as
    // the client does. A follower keeps the usual timeout, because its own link may be the slow
    // one, and its reply then directs the client to the leader.
    const isLarge = length > SMALL_ENTRY_BYTES;
    const isHeld = isLarge && log.status().role === "leader";
    const timeoutMs = isHeld ? Infinity : deadlineMs - clock.now();
    const outcome = await router.submit(submission, { timeoutMs, signal, mayBeSlow });
    // The client then repeats the same batch, and marks it as slow.
    const mayBeApplied = outcome !== "refused" || submission.wasSlow;
    const reply = this.#earlierOutcome(request);
    this.#calls += this.#parts.results.get(caller, sequence)?.ends.length ?? 0;
    return (
      reply ?? {
        ...retry(
          "unavailable",
          this.#parts.slowCalls.explain()[0] ?? readiness.describe(),
          mayBeApplied,
        ),
        ...(isLarge && { leader: log.status().leader }),
      }
    );
  }

  /** Returns the reply to a batch that this replica has applied. */
  #earlierOutcome({ caller, sequence, joinsResults }: CallsRequest): Reply | undefined {
    const { log, results: stored } = this.#parts;
    if (log.machine.lastSequenceOf(caller) < sequence) return undefined;
    const results = stored.get(caller, sequence);
    if (results && joinsResults)
      return { kind: "joined-results", results, maxBatchBytes: this.#maxBatchBytes };
    if (results)
      return { kind: "results", results: splitResults(results), ran: results.ends.length };
    return retry(
      "outcome-unknown",
      "it has applied the action, but does not have its result",
      true,
    );
  }

  /** A batch can exceed its estimated size. If it is too large, the client sends a smaller one. */
  get #maxBatchBytes(): number {
    const { peers, limits, maxCommandBytes } = this.#parts;
    const limit = Math.min(
      DEFAULT_REQUEST_BYTES,
      limits.maxRequestBytes ?? Infinity,
      maxCommandBytes,
    );
    return peers.isLeaderUpgraded ? limit / 2 : 0;
  }

  /** Rejects the calls of actions that this node does not have. */
  #missingActions({ calls }: CallsRequest): Reply | undefined {
    const isMissing = (name: string): boolean => !this.#parts.program.actions.has(name);
    const actions = [...new Set(calls.map(([name]) => name))].filter(isMissing);
    if (actions.length === 0) return undefined;
    const message = `the node does not have the action ${actions.map(describeValue).join(" or ")}; check the name, and deploy an action to all members before clients call it`;
    return { kind: "rejected", problem: { code: "unavailable", message }, actions };
  }

  #keyObstacle({ calls }: CallsRequest): Reply | undefined {
    if (!calls.some(hasKey)) return undefined;
    const { keyRefusal: message, areReleasesUnknown } = this.#parts.peers;
    if (message)
      return { kind: "rejected", problem: { code: "unavailable", message }, isForKeys: true };
    if (!areReleasesUnknown) return undefined;
    return retry("unavailable", "it does not know yet whether all members have idempotency keys");
  }

  async #query(from: string, request: QueryRequest, signal: AbortSignal): Promise<Reply> {
    const { kind, query: name, args } = request;
    const { program, log, readiness, catchUp } = this.#parts;
    const query = program.queries.get(name);
    if (!query) {
      const message = `the definition has no query ${describeValue(name)}`;
      const problem = { code: "unavailable", message } as const;
      return { kind: "retry", problem, mayBeApplied: false, isPermanent: true };
    }
    const run = (): Reply => {
      if (!readiness.isReadable) throw readiness.unavailable("cannot read the state");
      const result = resultOf(() => runQuery(log.machine.state, (view) => query(view, ...args)));
      const place = kind === "indexed-query" && { index: log.machine.index };
      if (result.length <= MAX_RESULT_BYTES)
        return { kind: "results", results: [result], ...place };
      const message = `the result takes ${result.length} bytes, and the limit is ${MAX_RESULT_BYTES}`;
      return { kind: "rejected", problem: { code: "too-large", message } };
    };
    try {
      await catchUp(ATTEMPT_MS);
      return await this.#turns.run(from, signal, () => this.#slowQueries.run(request, run));
    } catch (error) {
      if (!(error instanceof ReplicationError)) throw error;
      if (error.code !== "not-storable") return retry("unavailable", error.message);
      return { kind: "rejected", problem: { code: error.code, message: error.message } };
    }
  }

  async #events(from: string, bytes: Uint8Array, signal: AbortSignal): Promise<Reply> {
    const { hub, log } = this.#parts;
    const request = decodeValue(bytes) as EventsRequest | WakeRequest;
    if (request.kind === "wake") {
      hub?.wake(from);
      return { kind: "no-session" };
    }
    if (!hub) {
      const problem = {
        code: "unavailable",
        message: "the definition has no events; deploy them to the nodes before you subscribe",
      } as const;
      return { kind: "retry", problem, mayBeApplied: false, isPermanent: true };
    }
    const earlier = this.#obstacle();
    if (earlier) return earlier;
    const take = await hub.wait(from, request, log.status().clusterId, signal);
    return this.#obstacle() ?? take();
  }

  /**
   * Long-polls for changes. Actions that are not in `actions` move the cursor, but the wait
   * continues.
   */
  async #chosenChanges(
    { after, actions, isImmediate }: ChangesRequest,
    signal: AbortSignal,
  ): Promise<Reply> {
    const { clock } = this.#parts;
    const deadlineMs = clock.now() + (isImmediate ? 0 : ATTEMPT_MS);
    const chosen = actions && new Set(actions);
    for (let cursor = after; ;) {
      const reply = await this.#changes(cursor, deadlineMs, signal);
      if (!chosen || reply.kind !== "changes" || reply.events.length === 0) return reply;
      const events = reply.events.filter((event) => isChosen(event, chosen));
      if (events.length > 0 || clock.now() >= deadlineMs) return { ...reply, events };
      cursor = reply.upTo;
    }
  }

  async #changes(
    cursor: Cursor | undefined,
    deadlineMs: number,
    signal: AbortSignal,
  ): Promise<Reply> {
    const { log, history, feed, readiness } = this.#parts;
    // A cluster that replaces another one reuses its indices.
    const { clusterId } = log.status();
    const after = cursor && cursor.clusterId === clusterId ? cursor.index : -1;
    const hasNews = (): boolean => history.lastIndex > after || readiness.isStopping;
    await readiness.until(hasNews, deadlineMs, signal);
    const isBehind = feed && after >= 0 && after < history.startIndex;
    const past = isBehind ? await feed.pastRounds(after) : undefined;
    const obstacle = this.#obstacle();
    if (obstacle) return obstacle;
    if (past)
      return {
        kind: "changes",
        events: actionsIn(past.rounds),
        upTo: { clusterId, index: past.upTo },
      };
    const events = history.after(after, MAX_CHANGES_BYTES) ?? [
      { kind: "gap", index: log.machine.index },
    ];
    const index = events.at(-1)?.index ?? Math.max(after, log.machine.index);
    return { kind: "changes", events, upTo: { clusterId, index } };
  }
}

function retry(code: ReplicationErrorCode, message: string, mayBeApplied: boolean = false): Reply {
  return { kind: "retry", problem: { code, message }, mayBeApplied };
}

function resultOf(query: () => unknown): Uint8Array {
  let value: unknown;
  try {
    value = query();
  } catch (error) {
    return encodeDetailed(error, MAX_RESULT_BYTES) ?? encodeResult(true, error);
  }
  return encodeResult(false, value);
}

function isFeedRequest({ after }: FeedRequest): boolean {
  return after === undefined || after === "now" || POSITION_RULE.accepts(after);
}

/** A batch of another shape would stop the node that runs it. */
function isWellFormed({ caller, sequence, calls }: CallsRequest): boolean {
  const isCall = (call: unknown): boolean =>
    Array.isArray(call) &&
    (call.length === 2 || (call.length === 4 && call[2] === undefined && isKey(call[3]))) &&
    typeof call[0] === "string" &&
    Array.isArray(call[1]);
  const isClient = typeof caller === "string" && caller.startsWith(CLIENT_PREFIX);
  return isClient && Number.isSafeInteger(sequence) && Array.isArray(calls) && calls.every(isCall);
}
