import { Backoff, pause } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { unsupportedRelease } from "@quorate/runtime/internal";
import { messageOf } from "@quorate/runtime/options/internal";
import type { RequestHandler, Transport } from "@quorate/transport";
import { wasNotSent } from "@quorate/transport/internal";
import { setMaxListeners } from "node:events";
import {
  type Argument,
  type Broker,
  type Calls,
  randomId,
  type Result,
  type BrokerEnvironment,
} from "../broker.ts";
import { parseCall } from "../call-rules.ts";
import * as commands from "../core/commands.ts";
import { type CallResponse, pack, errorResponseOf, unpack, valueOf } from "../packing.ts";
import { isTransient, hasCode, QueueError } from "../queue-error.ts";
import { LookupLimiter } from "./lookup-limiter.ts";
import { OverdueRequests } from "./overdue-requests.ts";

export interface LinkOptions extends BrokerEnvironment {
  readonly name: string;
  readonly transport: Pick<Transport, "nodeId" | "request">;
  readonly nodes: () => readonly string[];
  readonly timeoutMs: number;
  /** The local node, if this process runs one. */
  readonly broker?: Broker;
}

export interface CallOptions {
  readonly timeoutMs?: number;
  /** A later deadline for a request that is in flight to a live leader. @default timeoutMs */
  readonly maxTimeoutMs?: number;
  /** Aborts the call, which then rejects with `closed` or `unknown`. */
  readonly signal?: AbortSignal;
}

/** A worker or subscriber, which must stop before the link closes. */
interface LinkUser {
  readonly isWorker?: true;
  stop(): Promise<void>;
  explain?(): string[];
}

/** How long a node may be silent. Must exceed a long poll, for transports without `maxTimeoutMs`. */
const SILENCE_MS = 6_000;
const RETRY_BACKOFF = { minBackoffMs: 5, maxBackoffMs: 250, jitter: 0 };
/**
 * The incarnation ID of each transport. A transport starts only once and its node ID is unique, so
 * it identifies a run of a process.
 */
const incarnations = new WeakMap<object, string>();

export function protocolOf(name: string): string {
  return `quorate/queue/1/${name}`;
}

/** Returns a controller whose signal accepts any number of listeners without a warning. */
export function sharedController(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return controller;
}

/** Handles the calls of other processes. Returns a function that stops doing so. */
export function serveCalls(broker: Broker, transport: Transport, name: string): () => void {
  const execute = async (request: Uint8Array, signal: AbortSignal): Promise<unknown> => {
    const [call, argument] = parseCall(decodeRequest(request));
    return broker.answer(call, argument, signal);
  };
  const handle: RequestHandler = async (_from, request, signal) => {
    const response = await execute(request, signal).then((value) => ({ value }), errorResponseOf);
    return pack({ ...response, leader: broker.leader });
  };
  const stopCalls = transport.onRequest(protocolOf(name), handle);
  // A client of 0.3.0 sends the calls for jobs and backups on a second protocol.
  const stopSecondProtocol = transport.onRequest(`quorate/queue-backup/1/${name}`, handle);
  return () => {
    stopCalls();
    stopSecondProtocol();
  };
}

/**
 * Whether the error is that of a node whose version does not have the call. Nodes report
 * this only in the text of the message, so that text must never change.
 */
function isUnknownCall(error: unknown): boolean {
  return hasCode(error, "invalid-option") && messageOf(error).startsWith("unknown call");
}

function decodeRequest(request: Uint8Array): unknown {
  try {
    return unpack(request);
  } catch (cause) {
    throw new QueueError("invalid-option", "the request cannot be decoded", { cause });
  }
}

/** Sends calls to the current leader and retries them, so every call must be idempotent. */
export class LeaderLink {
  readonly options: LinkOptions;
  /** Distinguishes this run of the process from earlier runs with the same node ID. */
  readonly incarnation: string;
  readonly users: Set<LinkUser> = new Set();
  /** Called with the `stopTimeoutMs` of each worker that starts. */
  onWorker: ((stopTimeoutMs: number) => void) | undefined;
  readonly lookups: LookupLimiter = new LookupLimiter();
  readonly #closed = sharedController();
  readonly #overdue: OverdueRequests;
  #reason = "the queue is closed";
  #leader: string | undefined;
  #lastTimeoutCause: Error | undefined;
  #turn = 0;

  constructor(options: LinkOptions) {
    this.options = options;
    this.#overdue = new OverdueRequests(options, protocolOf(options.name), this.closed);
    this.incarnation = incarnations.getOrInsertComputed(options.transport, () =>
      randomId(options.random),
    );
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  close(reason: string = this.#reason): void {
    this.#reason = reason;
    this.#closed.abort();
  }

  /** Describes the problems of the workers that use this link. */
  explain(): string[] {
    return [...this.users].flatMap((user) => user.explain?.() ?? []);
  }

  /**
   * Retries the call until the leader responds or the timeout expires.
   *
   * @throws {QueueError} The leader's error; otherwise `unknown` if the call may have taken effect,
   * and `unavailable` or `closed` if it has not.
   */
  async call<Name extends keyof Calls>(
    name: Name,
    argument: Argument<Name>,
    options: CallOptions = {},
  ): Promise<Result<Name>> {
    const { clock } = this.options;
    const { timeoutMs = this.options.timeoutMs, signal = this.closed } = options;
    const endMs = clock.now() + timeoutMs;
    const extraMs = options.maxTimeoutMs ? Math.max(0, options.maxTimeoutMs - timeoutMs) : 0;
    const isEnded = (): boolean => signal.aborted || this.closed.aborted;
    // A publish can use up its time behind another batch, and then makes no attempt. It reports the
    // cause for which the previous call timed out.
    let cause = timeoutMs > 0 ? undefined : this.#lastTimeoutCause;
    let isInDoubt = false;
    let backoff: Backoff | undefined;
    while (!isEnded() && clock.now() < endMs) {
      try {
        const leftMs = Math.max(1, Math.ceil(endMs - clock.now()));
        return (await this.#attempt(
          name,
          argument as never,
          leftMs,
          extraMs,
          signal,
        )) as Result<Name>;
      } catch (error) {
        // Every supported release knows every call. A call that is added later needs its own advice.
        if (isUnknownCall(error)) {
          const problem = `${messageOf(error)}; ${unsupportedRelease("the leader of the queue")}`;
          const outdated = new QueueError("invalid-option", problem);
          throw isInDoubt ? markMaybeApplied(outdated) : outdated;
        }
        // A rejection covers only this attempt, and may be the result of an earlier one.
        if (!isTransient(error)) throw isInDoubt ? markMaybeApplied(error) : error;
        isInDoubt ||= name in commands && hasCode(error, "unknown");
        cause = error as Error;
      }
      backoff ??= new Backoff(RETRY_BACKOFF);
      await pause(clock, backoff.next(), [signal, this.closed]);
    }
    this.#lastTimeoutCause = cause;
    const message = isEnded()
      ? this.#reason
      : `the queue did not respond in time${cause ? `: ${cause.message}` : ""}`;
    throw new QueueError(isInDoubt ? "unknown" : isEnded() ? "closed" : "unavailable", message, {
      cause,
    });
  }

  async #attempt(
    name: keyof Calls,
    argument: never,
    leftMs: number,
    extraMs: number,
    signal: AbortSignal,
  ): Promise<unknown> {
    const { broker, transport } = this.options;
    if (broker?.leads) return broker.answer(name, argument, signal, leftMs);
    const nodes = this.options.nodes();
    const node = broker?.leader ?? (this.#leader ??= nodes[this.#turn++ % nodes.length]!);
    const protocol = protocolOf(this.options.name);
    let bytes: Uint8Array;
    try {
      const timeoutMs = Math.min(SILENCE_MS, leftMs);
      const options = { timeoutMs, maxTimeoutMs: leftMs + extraMs, signal };
      const request = transport.request(node, protocol, pack([name, argument]), options);
      bytes = await this.#overdue.watch(node, request, timeoutMs);
    } catch (cause) {
      if (this.#leader === node) this.#leader = undefined;
      const code = wasNotSent(cause) ? "unavailable" : "unknown";
      throw new QueueError(code, (cause as Error).message, { cause });
    }
    const response = unpack(bytes) as CallResponse & { readonly leader?: string };
    this.#leader = response.leader;
    return valueOf(response);
  }
}
