import { type Clock, integerBetween, type Random, type Timer } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import { ByteWriter } from "../core/byte-writer.ts";
import { Silence } from "../core/silence.ts";
import { startTicking } from "./start-ticking.ts";
import { trySend } from "./try-send.ts";

const PROTOCOL = "quorate/alive";
/**
 * A probe is empty, and asks a peer for heartbeats. A heartbeat holds a random incarnation ID,
 * generated at each start.
 */
const HEARTBEAT_BYTES = 8;
const MAX_INCARNATION = 2 ** 52;
/** Number of heartbeats, one per interval, that a peer receives after each of its probes. */
const HEARTBEATS_PER_PROBE = 10;

/** Called with the time for which a peer has been silent, or with 0 if this process was paused. */
export type SilenceListener = (silentMs: number) => void;

interface Watched {
  readonly listeners: Set<SilenceListener>;
  readonly silence: Silence;
  /** Whether a heartbeat has arrived since the last tick. */
  hasSentMessage: boolean;
  /** The incarnation ID in the peer's last heartbeat. */
  incarnation: bigint | undefined;
}

/**
 * Reports when another process has died or is unreachable. All groups that two processes share use
 * one detector, so an idle group needs no heartbeats of its own. Like any failure detector it can
 * be wrong (Chandra and Toueg, 1996), so only liveness may depend on it.
 */
export class FailureDetector {
  readonly #transport: Transport;
  readonly #suspectAfterMs: number;
  readonly #watched = new Map<string, Watched>();
  /** Peers that sent a probe, with the number of heartbeats they will still receive. */
  readonly #subscribers = new Map<string, number>();
  readonly #heartbeat: Uint8Array;
  readonly #unsubscribe: Unsubscribe;
  readonly #unwatchArrivals: Unsubscribe | undefined;
  readonly #ticker: Timer;
  #lastTickMs: number;

  /**
   * Heartbeats are sent every `intervalMs`. A peer is suspected after `suspectAfterMs` without one.
   */
  constructor(
    parts: { readonly transport: Transport; readonly clock: Clock; readonly random: Random },
    { intervalMs, suspectAfterMs }: { intervalMs: number; suspectAfterMs: number },
  ) {
    const { transport, clock, random } = parts;
    this.#transport = transport;
    this.#suspectAfterMs = suspectAfterMs;
    const incarnation = integerBetween(random, 1, MAX_INCARNATION);
    this.#heartbeat = new ByteWriter(HEARTBEAT_BYTES).number(incarnation).finish();
    this.#unsubscribe = transport.onMessage(PROTOCOL, (from, bytes) => {
      if (bytes.length === HEARTBEAT_BYTES) return this.#onHeartbeat(from, incarnationOf(bytes));
      trySend(transport, from, PROTOCOL, this.#heartbeat);
      this.#subscribers.set(from, HEARTBEATS_PER_PROBE);
    });
    this.#unwatchArrivals = transport.onArriving?.((from, forMs) => this.#onArriving(from, forMs));
    this.#lastTickMs = clock.now();
    this.#ticker = startTicking(clock, intervalMs, (elapsedMs, nowMs) => {
      this.#tick(elapsedMs);
      // This process was paused. Its groups may have changed and become idle again in the meantime.
      if (nowMs - this.#lastTickMs >= suspectAfterMs)
        for (const each of this.#watched.values()) notifyAll(each, 0);
      this.#lastTickMs = nowMs;
    });
  }

  /**
   * Starts watching `peer`. Call it right after contact with it. `listener` may be called
   * repeatedly.
   */
  watch(peer: string, listener: SilenceListener): Unsubscribe {
    const watched = this.#watched.getOrInsertComputed(peer, () => ({
      listeners: new Set(),
      silence: new Silence(this.#suspectAfterMs),
      hasSentMessage: false,
      incarnation: undefined,
    }));
    watched.silence.end();
    watched.listeners.add(listener);
    return () => void watched.listeners.delete(listener);
  }

  stop(): void {
    this.#ticker.cancel();
    this.#unsubscribe();
    this.#unwatchArrivals?.();
  }

  #tick(elapsedMs: number): void {
    for (const [subscriber, left] of this.#subscribers) {
      trySend(this.#transport, subscriber, PROTOCOL, this.#heartbeat);
      if (left > 1) this.#subscribers.set(subscriber, left - 1);
      else this.#subscribers.delete(subscriber);
    }
    for (const [peer, watched] of this.#watched) {
      if (watched.listeners.size === 0) continue;
      if (!watched.hasSentMessage) trySend(this.#transport, peer, PROTOCOL, new Uint8Array(0));
      watched.hasSentMessage = false;
      watched.silence.ms += elapsedMs;
      if (watched.silence.ms >= this.#suspectAfterMs) notifyAll(watched, watched.silence.ms);
    }
  }

  /**
   * A large frame delays the peer's heartbeats and probes. If it started before the peer was
   * suspected, it counts as both.
   */
  #onArriving(from: string, forMs: number): void {
    if (!this.#watched.get(from)?.silence.excuse(forMs)) return;
    this.#subscribers.set(from, HEARTBEATS_PER_PROBE);
  }

  /** A restarted peer counts as failed, because it no longer leads its groups. */
  #onHeartbeat(from: string, incarnation: bigint): void {
    const watched = this.#watched.get(from);
    if (!watched) return;
    watched.silence.end();
    watched.hasSentMessage = true;
    const hasRestarted = watched.incarnation !== undefined && watched.incarnation !== incarnation;
    watched.incarnation = incarnation;
    if (hasRestarted) notifyAll(watched, this.#suspectAfterMs);
  }
}

/** Reads the incarnation ID as an opaque value. */
function incarnationOf(heartbeat: Uint8Array): bigint {
  return new DataView(heartbeat.buffer, heartbeat.byteOffset).getBigUint64(0);
}

function notifyAll({ listeners }: Watched, silentMs: number): void {
  for (const listener of Array.from(listeners)) listener(silentMs);
}
