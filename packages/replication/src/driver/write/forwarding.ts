import { type Clock, pause } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { type Transport, TransportError, type Unsubscribe } from "@quorate/transport";
import { ByteReader } from "../../core/byte-reader.ts";
import { ByteWriter } from "../../core/byte-writer.ts";
import {
  decodeLogCommand,
  type LogCommand,
  maxBytesOf,
  writeLogCommand,
} from "../../log-command.ts";
import type { Outcome, RejectedOutcome, RejectionReason, UnknownReason } from "../../outcome.ts";
import type { ReplicatedLog } from "../../replicated-log.ts";
import { ReplicationError, validate } from "../../replication-error.ts";
import { LeaderRequests } from "./leader-requests.ts";
import { rejected } from "./proposals.ts";

/** After these transport errors, the leader may have proposed the command. */
const AMBIGUOUS_ERRORS = new Set(["timeout", "connection-lost", "stopped", "remote-error"]);
const REJECTION_REASONS: readonly RejectionReason[] = [
  "not-leader",
  "overloaded",
  "too-large",
  "superseded",
  "stopped",
  "session-expired",
];
const UNKNOWN_REASONS: readonly UnknownReason[] = [
  "timeout",
  "aborted",
  "leadership-lost",
  "snapshot",
  "stopped",
  "connection-lost",
];
/** The space that `ByteWriter.text` reserves for the JSON before a result. */
const MAX_HEAD_BYTES = 140;
/** The outcome when a response cannot be decoded. It proves nothing about the command. */
const NO_RESPONSE: Outcome<never> = { kind: "unknown", reason: "connection-lost" };
/** The outcome when the leader was replaced without having responded. */
const ABANDONED: Outcome<never> = { kind: "unknown", reason: "leadership-lost" };
const DISCONNECTED: Outcome<never> = { kind: "unknown", reason: "connection-lost" };
const LEADER_STOPPED: Outcome<never> = { kind: "unknown", reason: "stopped" };
const LEADER_DEPOSED: Outcome<never> = { kind: "unknown", reason: "leadership-lost" };
/** Compared by identity, because this node's own log reports the same reasons. */
const LEADER_IS_GONE: readonly Outcome<unknown>[] = [
  ABANDONED,
  DISCONNECTED,
  LEADER_STOPPED,
  LEADER_DEPOSED,
];

/** The outcome of a forwarded command or of a forwarded `openSession`. */
type Forwarded = Outcome<Uint8Array | number>;

interface Parts {
  readonly transport: Transport;
  readonly protocol: string;
  readonly clock: Clock;
  readonly heartbeatMs: number;
  readonly electionTimeoutMs: number;
  /** This node's log, which serves the requests of other nodes while it is the leader. */
  readonly log: Pick<ReplicatedLog, "propose" | "openSession">;
  /** Whether a peer is known to belong to this cluster. */
  readonly trusts: (peer: string) => boolean;
  /** Whether this node is transferring its leadership, and so takes no proposals. */
  readonly isTransferring: () => boolean;
  readonly isQuiescent: () => boolean;
}

/** Forwards proposals to the leader, and serves the proposals that other nodes forward. */
export class Forwarding {
  readonly #parts: Parts;
  readonly #unsubscribe: Unsubscribe;
  readonly #unwatchPeers: Unsubscribe | undefined;
  readonly #requests: LeaderRequests;
  /** Functions that end the wait of a proposal before its next attempt. */
  readonly #waiting = new Set<() => void>();
  /** The last known leader. */
  #leader: string | undefined;
  /**
   * The leader, while its connection is closed. A request would wait in the transport, and its
   * outcome would be unknown if the leader were replaced in the meantime.
   */
  #disconnected: string | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#unsubscribe = parts.transport.onRequest(parts.protocol, async (from, bytes) =>
      encodeOutcome(await this.#serve(from, bytes)),
    );
    this.#requests = new LeaderRequests(parts);
    // The nodes accept a hand-written transport that has only messages and requests.
    this.#unwatchPeers = parts.transport.onPeer?.(({ peer, state }) => {
      if (peer !== this.#leader) return;
      if (state === "down") this.#disconnected = peer;
      else this.#reconnected(peer);
    });
  }

  /**
   * Proposes locally, and forwards the command if another node is the leader. While no leader
   * accepts it, which proves that it is not in the log, retries until the timeout: every heartbeat,
   * and as soon as there is a new leader. If a leader stops or is replaced before the commit, the
   * command is sent again only if its session or nonce prevents a duplicate.
   */
  async propose<R extends Uint8Array | number>(
    command: LogCommand,
    timeoutMs: number,
    signal: AbortSignal | undefined,
    proposeLocally: (timeoutMs: number) => Promise<Outcome<R>>,
  ): Promise<Outcome<R>> {
    const { clock, isQuiescent } = this.#parts;
    signal?.throwIfAborted();
    // A quiescent leader sends nothing, so its silence counts from now, when the group wakes.
    if (this.#leader !== undefined && isQuiescent()) this.#requests.receivedFrom(this.#leader);
    const deadlineMs = clock.now() + timeoutMs;
    let outcome = await this.#submit(command, deadlineMs, signal, proposeLocally);
    while (isRepeatable(command) && LEADER_IS_GONE.includes(outcome)) {
      // Only `ABANDONED` implies that this node already knows the next leader.
      if (outcome !== ABANDONED) await this.#pause(signal, deadlineMs);
      if (signal?.aborted || clock.now() >= deadlineMs) break;
      const next = await this.#submit(command, deadlineMs, signal, proposeLocally);
      // A rejection says nothing about the earlier attempt.
      if (next.kind === "rejected") break;
      outcome = next;
    }
    return outcome;
  }

  /** Whether a proposal is likely to stay on this node. */
  get isLeading(): boolean {
    return this.#leader === this.#parts.transport.nodeId && !this.#parts.isTransferring();
  }

  /** Called when this node has learned of a new leader. */
  leaderChanged(leader: string): void {
    this.#leader = leader;
    this.#disconnected = undefined;
    this.#requests.leaderChanged(leader);
    this.#retryNow();
  }

  /** Called for each consensus message. */
  receivedFrom(peer: string): void {
    if (peer !== this.#leader) return;
    this.#requests.receivedFrom(peer);
    this.#reconnected(peer);
  }

  stop(): void {
    this.#unsubscribe();
    this.#unwatchPeers?.();
    this.#requests.stop();
  }

  /** Retries until a leader may have accepted the command. */
  async #submit<R extends Uint8Array | number>(
    command: LogCommand,
    deadlineMs: number,
    signal: AbortSignal | undefined,
    proposeLocally: (timeoutMs: number) => Promise<Outcome<R>>,
  ): Promise<Outcome<R>> {
    const { clock, transport, heartbeatMs, isTransferring } = this.#parts;
    for (;;) {
      let outcome: Outcome<R> = isTransferring()
        ? rejected("not-leader")
        : await proposeLocally(Math.max(1, deadlineMs - clock.now()));
      const leftMs = deadlineMs - clock.now();
      if (!isNotLeader(outcome) || leftMs <= 0) return outcome;
      const { leader } = outcome;
      // The leader may have changed since the local attempt.
      const isCurrent = leader !== undefined && leader === this.#leader;
      if (isCurrent && leader !== transport.nodeId && leader !== this.#disconnected) {
        // `decodeOutcome` has checked that the result's type matches the command.
        outcome = (await this.#forward(leader, command, leftMs, signal)) as Outcome<R>;
        if (!isNotLeader(outcome)) return outcome;
      }
      if (clock.now() + heartbeatMs >= deadlineMs) return outcome;
      await this.#pause(signal, deadlineMs);
      if (signal?.aborted) return outcome;
    }
  }

  #reconnected(peer: string): void {
    if (peer !== this.#disconnected) return;
    this.#disconnected = undefined;
    this.#retryNow();
  }

  #retryNow(): void {
    for (const retry of this.#waiting) retry();
  }

  async #pause(signal: AbortSignal | undefined, deadlineMs: number): Promise<void> {
    const { clock, heartbeatMs } = this.#parts;
    const waitMs = Math.min(heartbeatMs, Math.max(0, deadlineMs - clock.now()));
    let retry = (): void => {};
    const isDue = new Promise<void>((resolve) => this.#waiting.add((retry = resolve)));
    await pause(clock, waitMs, [signal], isDue);
    this.#waiting.delete(retry);
  }

  async #forward(
    leader: string,
    command: LogCommand,
    timeoutMs: number,
    signal: AbortSignal | undefined,
  ): Promise<Forwarded> {
    const { transport, protocol } = this.#parts;
    const request = ByteWriter.pooled(8 + maxBytesOf(command)).number(timeoutMs);
    writeLogCommand(request, command);
    const options = signal ? { timeoutMs, signal } : { timeoutMs };
    try {
      const response = await this.#requests.wait(
        leader,
        transport.request(leader, protocol, request.finish(), options),
      );
      return response ? decodeOutcome(response, command.kind === "open-session") : ABANDONED;
    } catch (error) {
      if (signal?.aborted) return { kind: "unknown", reason: "aborted" };
      if (!(error instanceof TransportError)) throw error;
      if (!AMBIGUOUS_ERRORS.has(error.code)) return rejected("not-leader");
      if (error.code === "connection-lost") return DISCONNECTED;
      return error.code === "timeout" ? { kind: "unknown", reason: "timeout" } : NO_RESPONSE;
    }
  }

  /** The log validates the decoded arguments, and stamps the entry with its own time. */
  async #serve(from: string, bytes: Uint8Array): Promise<Forwarded> {
    const { log, trusts, isTransferring } = this.#parts;
    // Every release retries after `not-leader`.
    if (!trusts(from) || isTransferring()) return rejected("not-leader");
    const reader = new ByteReader(bytes);
    const timeoutMs = reader.float();
    const request = decodeLogCommand(reader.rest());
    switch (request.kind) {
      case "plain":
        return log.propose(request.command, { timeoutMs });
      case "session":
        return log.propose(request.command, { timeoutMs, session: request.session });
      case "open-session": {
        const { nonce } = request;
        return log.openSession(nonce === undefined ? { timeoutMs } : { timeoutMs, nonce });
      }
      case "identify":
        throw new ReplicationError("invalid-option", "a cluster ID cannot be forwarded");
    }
  }
}

function isRepeatable(command: LogCommand): boolean {
  return command.kind === "open-session" ? command.nonce !== undefined : command.kind === "session";
}

function isNotLeader(outcome: Outcome<unknown>): outcome is RejectedOutcome {
  return outcome.kind === "rejected" && outcome.reason === "not-leader";
}

/** Encodes the outcome as JSON. A result that is bytes follows the JSON. */
function encodeOutcome(outcome: Forwarded): Uint8Array {
  if (outcome.kind !== "committed" || typeof outcome.result === "number") {
    return new ByteWriter(64).text(JSON.stringify(outcome)).finish();
  }
  const { index, result } = outcome;
  // Anything else would be sent as zeros. The error makes the forwarding node report `unknown`.
  validate.argument("the state machine's result", result, is.bytes);
  const head = `{"kind":"committed","index":${index}}`;
  return ByteWriter.pooled(MAX_HEAD_BYTES + result.length)
    .text(head)
    .raw(result)
    .finish();
}

function decodeOutcome(bytes: Uint8Array, isSessionId: boolean): Forwarded {
  const reader = new ByteReader(bytes);
  let head: Record<string, unknown>;
  try {
    head = { ...(JSON.parse(reader.text()) as object) };
  } catch {
    return NO_RESPONSE;
  }
  const { kind, index, result, leader } = head;
  if (kind === "committed" && isPositiveInteger(index)) {
    if (isSessionId && isPositiveInteger(result)) return { kind, index, result };
    if (!isSessionId && result === undefined) return { kind, index, result: reader.rest() };
  } else if (kind === "rejected") {
    const reason = REJECTION_REASONS.find((known) => known === head["reason"]);
    // A node that has stopped no longer leads, and this one can still serve the call.
    if (reason === "stopped") return rejected("not-leader");
    if (reason) return rejected(reason, typeof leader === "string" ? leader : undefined);
  } else if (kind === "unknown") {
    const reason = UNKNOWN_REASONS.find((known) => known === head["reason"]);
    if (reason === "stopped") return LEADER_STOPPED;
    if (reason === "leadership-lost") return LEADER_DEPOSED;
    if (reason) return { kind, reason };
  }
  return NO_RESPONSE;
}

function isPositiveInteger(value: unknown): value is number {
  return Number.isSafeInteger(value) && (value as number) >= 1;
}
