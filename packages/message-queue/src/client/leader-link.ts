import { Backoff, pause } from "@quorate/runtime";
import { type RequestHandler, type Transport, TransportError } from "@quorate/transport";
import { setMaxListeners } from "node:events";
import {
  type Argument,
  type Broker,
  type Calls,
  randomId,
  type Result,
  type BrokerEnvironment,
} from "../broker.ts";
import * as commands from "../core/commands.ts";
import { type CallResponse, pack, errorResponseOf, unpack, valueOf } from "../packing.ts";
import { isTransient, hasCode, QueueError } from "../queue-error.ts";

export interface LinkOptions extends BrokerEnvironment {
  readonly name: string;
  readonly transport: Transport;
  readonly nodes: () => readonly string[];
  readonly timeoutMs: number;
  /** The node of this process, if it has one. */
  readonly broker?: Broker;
}

interface CallOptions {
  readonly timeoutMs?: number;
  /** Ends the call with `closed`, or `unknown`. */
  readonly signal?: AbortSignal;
}

/** Above what a fetch waits, and what the log does. */
const ATTEMPT_MS = 6_000;
const RETRY_BACKOFF = { minBackoffMs: 5, maxBackoffMs: 250, jitter: 0 };
const MAY_HAVE_ARRIVED = new Set(["timeout", "connection-lost", "stopped", "remote-error"]);
/** A transport is started once, and no two that run have the same name. */
const lives = new WeakMap<Transport, string>();

/**
 * These calls use a protocol of their own. A node of a version without backups would append an
 * unknown call to the log, and every node would then fail to apply it.
 */
const BACKUP_CALLS: ReadonlySet<keyof Calls> = new Set([
  "captureBackup",
  "readBackup",
  "restoreBatches",
  "restorePosition",
  "finishRestore",
] as const);

function protocolOf(name: string, isBackup: boolean): string {
  return `quorate/${isBackup ? "queue-backup" : "queue"}/1/${name}`;
}

/** One that any number may listen to. */
export function sharedController(): AbortController {
  const controller = new AbortController();
  setMaxListeners(0, controller.signal);
  return controller;
}

/** Answers the links of other processes. */
export function serveCalls(broker: Broker, transport: Transport, name: string): () => void {
  const handle: RequestHandler = async (_from, request, signal) => {
    const [call, argument] = unpack(request) as [keyof Calls, never];
    const answer = await broker
      .answer(call, argument, signal)
      .then((value) => ({ value }), errorResponseOf);
    return pack({ ...answer, leader: broker.leader });
  };
  const stopCalls = transport.onRequest(protocolOf(name, false), handle);
  const stopBackupCalls = transport.onRequest(protocolOf(name, true), handle);
  return () => {
    stopCalls();
    stopBackupCalls();
  };
}

/** Brings calls to whichever node leads, again and again: each does no harm when it arrives twice. */
export class LeaderLink {
  readonly options: LinkOptions;
  /** Tells this run of the process from earlier ones of its name. */
  readonly life: string;
  /** What has to end before the link does. */
  readonly users: Set<{ stop(): Promise<void> }> = new Set();
  readonly #closed = sharedController();
  #reason = "the queue is closed";
  #leader: string | undefined;
  #turn = 0;

  constructor(options: LinkOptions) {
    this.options = options;
    this.life = lives.get(options.transport) ?? randomId(options.random);
    lives.set(options.transport, this.life);
  }

  get closed(): AbortSignal {
    return this.#closed.signal;
  }

  close(reason: string = this.#reason): void {
    this.#reason = reason;
    this.#closed.abort();
  }

  /** @throws {QueueError} `unknown` if it may have changed something, else `unavailable` or `closed`; or the leader's refusal. */
  async call<Name extends keyof Calls>(
    name: Name,
    argument: Argument<Name>,
    options: CallOptions = {},
  ): Promise<Result<Name>> {
    const { clock } = this.options;
    const { timeoutMs = this.options.timeoutMs, signal = this.closed } = options;
    const endMs = clock.now() + timeoutMs;
    const isEnded = (): boolean => signal.aborted || this.closed.aborted;
    let cause: Error | undefined;
    let isInDoubt = false;
    let backoff: Backoff | undefined;
    while (!isEnded() && clock.now() < endMs) {
      try {
        const attemptMs = Math.max(1, Math.min(ATTEMPT_MS, Math.ceil(endMs - clock.now())));
        return (await this.#attempt(name, argument as never, attemptMs, signal)) as Result<Name>;
      } catch (error) {
        if (!isTransient(error)) throw error;
        isInDoubt ||= name in commands && hasCode(error, "unknown");
        cause = error as Error;
      }
      backoff ??= new Backoff(RETRY_BACKOFF);
      await pause(clock, backoff.next(), [signal, this.closed]);
    }
    const why = isEnded()
      ? this.#reason
      : `the queue did not answer in time${cause ? `: ${cause.message}` : ""}`;
    throw new QueueError(isInDoubt ? "unknown" : isEnded() ? "closed" : "unavailable", why, {
      cause,
    });
  }

  async #attempt(
    name: keyof Calls,
    argument: never,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<unknown> {
    const { broker, transport } = this.options;
    if (broker?.leads) return broker.answer(name, argument, signal, timeoutMs);
    const nodes = this.options.nodes();
    const node = broker?.leader ?? (this.#leader ??= nodes[this.#turn++ % nodes.length]!);
    const protocol = protocolOf(this.options.name, BACKUP_CALLS.has(name));
    let bytes: Uint8Array;
    try {
      bytes = await transport.request(node, protocol, pack([name, argument]), {
        timeoutMs,
        signal,
      });
    } catch (cause) {
      if (this.#leader === node) this.#leader = undefined;
      const isUnsent = cause instanceof TransportError && !MAY_HAVE_ARRIVED.has(cause.code);
      throw new QueueError(isUnsent ? "unavailable" : "unknown", (cause as Error).message, {
        cause,
      });
    }
    const answer = unpack(bytes) as CallResponse & { readonly leader?: string };
    this.#leader = answer.leader;
    return valueOf(answer);
  }
}
