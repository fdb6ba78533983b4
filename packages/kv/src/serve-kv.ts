import {
  type Outcome,
  type ReadConsistency,
  type ReplicatedLog,
  ReplicationError,
} from "@quorate/replication";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { inTrace } from "@quorate/runtime/tracing/internal";
import type { TraceHeaders } from "@quorate/runtime/tracing";
import { batchTraces } from "@quorate/transport/internal";
import type { Transport } from "@quorate/transport";
import { ReplyBatch, errorReply } from "./reply-batch.ts";
import { serveExports } from "./backup/serve-exports.ts";
import { isBatch } from "./codec/batch.ts";
import { isIdentityEntry } from "./codec/wire-numbers.ts";
import { isFromNewerClient } from "./command-versions.ts";
import { holdsOf, WriteGate } from "./cut/write-gate.ts";
import { ENVIRONMENT_RULES } from "./environment-rules.ts";
import { HistoryTrimmer } from "./history-trimmer.ts";
import { validate } from "./kv-error.ts";
import type { KvStateMachine } from "./kv-state-machine.ts";
import { type KeepAlivesOutcome, LeaseKeeper } from "./lease/lease-keeper.ts";
import { encodeReplies } from "./protocol/reply-codec.ts";
import { type Reply, MAX_REPLY_BYTES, type Request } from "./protocol/protocol.ts";
import { decodeRequests } from "./protocol/request-codec.ts";
import { identityOf } from "./protocol/store-identity.ts";
import { batchesOf, protocolOf, STORE_NAME } from "./protocol/store-protocol.ts";
import { ReadBatcher } from "./read-batcher.ts";
import { SettingsRecorder } from "./settings-recorder.ts";
import { WatchHub } from "./watch/watch-hub.ts";
import { WatchServer } from "./watch/watch-server.ts";

/** Well below the frame limit, because a frame also carries watch IDs. */
const MAX_WATCH_MESSAGE_BYTES = 4_194_304;
/** How long `stop` waits for requests in flight. */
const DRAIN_TIMEOUT_MS = 5_000;
/** A log that has ignored a request's timeout for this long is stuck. */
const STUCK_AFTER_MS = 100;
const UNSUPPORTED: Reply = { kind: "refused", code: "unsupported-version" };
const KEY_TOO_LARGE: Reply = { kind: "refused", code: "key-too-large" };

/** Options for `serveKv`. */
export interface ServeKvOptions {
  /**
   * Name of the store, needed if one transport serves several. It consists of 1 to 64 letters,
   * digits, dots, underscores and hyphens. Clients must use the same name.
   *
   * @default no name
   */
  readonly store?: string;
  /**
   * Approximate maximum size of the events in one watch message, from 1 to 4,194,304 bytes. A
   * larger revision is split into fragments of at least one event each.
   *
   * @default 1_048_576
   * @internal
   */
  readonly watchMessageBytes?: number;
}

/** Dependencies of `serveKv`. All are optional. */
export interface ServeKvDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /**
   * Tracks lease expiry. If you pass one, you must stop it. A node must have only one keeper per
   * store: a second one would receive no keep-alives and revoke live leases.
   *
   * @default a new keeper, stopped with the server
   * @internal
   */
  readonly leases?: LeaseKeeper;
  /**
   * Delivers the store's changes to watches. If you pass one, you must stop it.
   *
   * @default a new hub, stopped with the server
   * @internal
   */
  readonly watches?: WatchHub;
}

/** The result of `serveKv`. */
export interface KvServer extends AsyncDisposable {
  /** Same as `stop`, but does not wait. */
  (): void;
  /**
   * Stops accepting requests and closes the watch streams, whose clients resume on other nodes.
   * Resolves when the requests in flight have their replies, or after 5 s. Stop the log and the
   * transport afterwards.
   */
  stop(): Promise<void>;
  /** Reports a full store, and the nodes whose release is too old for writes to be accepted. */
  explain(): string[];
}

const RULES: OptionRules<ServeKvOptions> = {
  store: STORE_NAME,
  watchMessageBytes: is.number({ min: 1, max: MAX_WATCH_MESSAGE_BYTES }),
};
const DEPENDENCY_RULES: OptionRules<ServeKvDependencies> = {
  ...ENVIRONMENT_RULES,
  leases: is.object(),
  watches: is.object(),
};
const LOG = is.object("a replicated log", ["propose", "openSession", "read", "status"]);
const MACHINE = is.object("a KvStateMachine", ["query", "listen"]);
const TRANSPORT = is.transport("onRequest", "onStream");

/** The parts that handle one store's requests. */
interface Served {
  readonly log: ReplicatedLog<KvStateMachine>;
  readonly clock: Clock;
  readonly leases: LeaseKeeper;
  readonly reads: Readonly<Record<ReadConsistency, ReadBatcher>>;
  readonly gate: WriteGate;
  readonly settings: SettingsRecorder;
  /** The replies that are still being prepared. */
  readonly inFlight: Set<Promise<unknown>>;
}

/**
 * Serves a store to `createKvClient` clients: handles their requests and watches. While this node
 * is the leader, it expires leases and compacts history that nears the quota. The transport and the
 * log limit the number of requests in flight, and each request ends within its client's timeout.
 *
 * @throws {TransportError} `already-handled` if the transport already serves a store of this name.
 * @throws {KvError} `invalid-option`.
 */
export function serveKv(
  log: ReplicatedLog<KvStateMachine>,
  transport: Transport,
  options?: ServeKvOptions,
  dependencies?: ServeKvDependencies,
): KvServer {
  validate.argument("log", log, LOG);
  validate.argument("log.machine", log.machine, MACHINE);
  validate.argument("transport", transport, TRANSPORT);
  const { store, watchMessageBytes = 1_048_576 } = validate.options("serveKv", options, RULES);
  const {
    clock = systemClock,
    leases,
    watches,
  } = validate.options("serveKv", dependencies, DEPENDENCY_RULES);
  const protocol = protocolOf(store);
  const settings = new SettingsRecorder(log, { transport, clock, protocol: `${protocol}/version` });
  const keeper = leases ?? new LeaseKeeper(log, log.machine, { clock });
  const hub = watches ?? new WatchHub(log.machine);
  const reads = {
    linearizable: new ReadBatcher(log, "linearizable"),
    stale: new ReadBatcher(log, "stale"),
  };
  const gate = new WriteGate(clock);
  const served: Served = { log, clock, leases: keeper, reads, gate, settings, inFlight: new Set() };
  const watchServer = new WatchServer(log, hub, { clock, maxMessageBytes: watchMessageBytes });
  const trimmer = new HistoryTrimmer(log, clock);
  const cleanups: (() => void)[] = [() => gate.open(), () => settings.stop(), () => trimmer.stop()];
  if (!leases) cleanups.push(() => keeper.stop());
  if (!watches) cleanups.push(() => hub.stop());
  cleanups.push(() => watchServer.stop());
  const close = (): void => {
    for (const cleanup of cleanups.splice(0)) cleanup();
  };
  try {
    cleanups.push(transport.onRequest(protocol, (_from, bytes) => handleMessage(served, bytes)));
    cleanups.push(transport.onStream(protocol, (_from, stream) => watchServer.serve(stream)));
    cleanups.push(transport.onRequest(holdsOf(protocol), (_from, bytes) => gate.handle(bytes)));
    const permit = async (): Promise<Uint8Array> =>
      Uint8Array.of(Number(await settings.permitsBatches()));
    cleanups.push(transport.onRequest(batchesOf(protocol), permit));
    cleanups.push(serveExports(log, transport, protocol, clock));
  } catch (error) {
    close();
    throw error;
  }
  const stop = (): Promise<void> => {
    close();
    return pause(clock, DRAIN_TIMEOUT_MS, [], Promise.allSettled(served.inFlight));
  };
  return Object.assign(close, {
    stop,
    explain: () => [...log.machine.explain(), ...settings.explain()],
    [Symbol.asyncDispose]: stop,
  });
}

function handleMessage(served: Served, message: Uint8Array): Promise<Uint8Array> | Uint8Array {
  try {
    const { maxReplyBytes, requests } = decodeRequests(message);
    const maxBytes = Math.min(maxReplyBytes, MAX_REPLY_BYTES);
    const replies = new ReplyBatch(requests.length, maxBytes);
    const traces = batchTraces();
    for (let at = 0; at < requests.length; at++) {
      if (traces?.[at]) dispatchInTrace(traces[at], served, requests[at]!, replies, at);
      else dispatch(served, requests[at]!, replies, at);
    }
    const encoded = replies.complete.then((all) => {
      const isConfirmed = all.some((each, at) => involvedQuorum(requests[at]!, each));
      const store = isConfirmed ? identityOf(served.log) : undefined;
      return encodeReplies(all, maxBytes, store);
    });
    // A client waits until its deadline for a node whose transport is alive. If the log is stuck,
    // fail the message, so that the client can try another node.
    const timeoutMs = requests.reduce((ms, each) => Math.max(ms, each.timeoutMs), 0);
    const stuck = served.clock.setTimer(timeoutMs + STUCK_AFTER_MS, () =>
      replies.failed(0, new Error(`the log did not respond within ${timeoutMs} ms`)),
    );
    const untrack = (): void => {
      stuck.cancel();
      served.inFlight.delete(encoded);
    };
    served.inFlight.add(encoded);
    encoded.then(untrack, untrack);
    return encoded;
  } catch (error) {
    const reply = errorReply(error);
    if (!reply) throw error;
    return encodeReplies([reply], 0);
  }
}

/**
 * Whether a quorum confirmed the reply. Only then may it carry the store's identity: a node left
 * over from a replaced store can still serve stale reads, and must not make clients drop leases.
 */
function involvedQuorum(request: Request, { kind }: Reply): boolean {
  if (request.kind === "read") return kind === "value" && request.consistency === "linearizable";
  return kind !== "rejected" && kind !== "unknown" && kind !== "unreadable" && kind !== "refused";
}

function dispatchInTrace(
  trace: TraceHeaders | undefined,
  ...call: Parameters<typeof dispatch>
): void {
  inTrace(trace, () => dispatch(...call));
}

// Proposals and reads do not get the request's abort signal. They end by their timeout, and a
// listener for each would cost more than aborting a few of them early would save.
function dispatch(served: Served, request: Request, replies: ReplyBatch, at: number): void {
  const { timeoutMs } = request;
  if (request.kind === "read") {
    const { command, consistency } = request;
    return served.reads[consistency].add({ command, replies, at }, timeoutMs);
  }
  handleRequest(served, request).then(
    (each) => replies.set(at, each),
    (error: unknown) => replies.failed(at, error),
  );
}

function handleRequest(
  served: Served,
  request: Exclude<Request, { readonly kind: "read" }>,
): Promise<Reply> {
  const { log, leases, gate, settings } = served;
  const { timeoutMs } = request;
  switch (request.kind) {
    case "propose": {
      const { sessionId, sequence, answeredBelow } = request;
      const hasSeveral = isBatch(request.command);
      const command = hasSeveral ? log.machine.fitToEngine(request.command) : request.command;
      const session = { sessionId, sequence, answeredBelow };
      const propose = (): Promise<Outcome> => log.propose(command, { session, timeoutMs });
      const write = (): Promise<Reply> =>
        (gate.opened?.then(propose) ?? propose()).then(proposalReply);
      if (isFromNewerClient(command)) return Promise.resolve(UNSUPPORTED);
      if (hasSeveral && !settings.acceptsBatch()) return Promise.resolve(UNSUPPORTED);
      if (!hasSeveral && log.machine.exceedsEngine(command)) return Promise.resolve(KEY_TOO_LARGE);
      if (isIdentityEntry(command))
        return refuseStoreId(served).then((refusal) => refusal ?? write());
      if (!settings.isDue) return write();
      return recordSettings(served, timeoutMs).then((refusal) => refusal ?? write());
    }
    case "open-session": {
      const { nonce } = request;
      return log.openSession({ timeoutMs, ...(nonce > 0 && { nonce }) }).then(sessionReply);
    }
    case "keep-alive":
      return leases.keepAliveMany(request.leases, { timeoutMs }).then(keepAliveReply);
    case "time-to-live":
      return read(log, timeoutMs, () => timeToLive(log, leases, request.lease));
    case "leases":
      return read(log, timeoutMs, () => ({ kind: "leases", leases: log.machine.leases() }));
  }
}

/** Returns a reply if a store ID must not be proposed, because it would stop a node of 0.3.0. */
async function refuseStoreId({ log, settings }: Served): Promise<Reply | undefined> {
  const { role, leader } = log.status();
  if (role !== "leader") return { kind: "rejected", reason: "not-leader", leader };
  return (await settings.acceptsStoreId()) ? undefined : UNSUPPORTED;
}

/** Records the store's settings before a write. Returns a reply if the write must not be proposed. */
async function recordSettings(
  { log, settings }: Served,
  timeoutMs: number,
): Promise<Reply | undefined> {
  const recording = log.status().role === "leader" ? await settings.record(timeoutMs) : "failed";
  if (recording === "recorded") return undefined;
  if (recording === "unsupported") return UNSUPPORTED;
  return { kind: "rejected", reason: "not-leader", leader: log.status().leader };
}

async function read(
  log: ReplicatedLog<KvStateMachine>,
  timeoutMs: number,
  query: () => Reply,
): Promise<Reply> {
  try {
    return (await log.read(query, { timeoutMs })).value;
  } catch (error) {
    if (!(error instanceof ReplicationError) || error.code === "invalid-option") throw error;
    return { kind: "unreadable", leader: log.status().leader };
  }
}

function keepAliveReply(outcome: KeepAlivesOutcome): Reply {
  return outcome.kind === "kept" ? outcome : { kind: "unreadable", leader: outcome.leader };
}

function timeToLive(log: ReplicatedLog, leases: LeaseKeeper, id: number): Reply {
  const lease = leases.timeToLive(id);
  if (!lease) return { kind: "refused", code: "lease-not-found" };
  const { remainingMs } = lease;
  // Only the leader tracks the remaining time.
  if (remainingMs === undefined) return { kind: "unreadable", leader: log.status().leader };
  return { kind: "time-to-live", lease: { ...lease, remainingMs } };
}

function proposalReply(outcome: Outcome): Reply {
  return outcome.kind === "committed" ? outcome : failureReply(outcome);
}

function sessionReply(outcome: Outcome<number>): Reply {
  if (outcome.kind === "committed") return { kind: "session", sessionId: outcome.result };
  return failureReply(outcome);
}

function failureReply(outcome: Exclude<Outcome, { readonly kind: "committed" }>): Reply {
  if (outcome.kind === "unknown") return outcome;
  return { kind: "rejected", reason: outcome.reason, leader: outcome.leader };
}
