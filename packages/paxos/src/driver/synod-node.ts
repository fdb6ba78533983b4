import type { Clock, Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { Ballot } from "../core/ballot.ts";
import type { PaxosError } from "../paxos-error.ts";
import type { SynodStorage } from "../storage/synod-storage.ts";

/** The dependencies of a Synod node. */
export interface SynodDependencies {
  /** Also provides the node's ID. Start it before the node, and stop it after the node. */
  readonly transport: Transport;
  /** @default a `WalSynodStorage` in `directory`, on the real file system */
  readonly storage?: SynodStorage;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

/** One node of a Synod (single-decree Paxos), which chooses one value, once. */
export interface SynodNode extends AsyncDisposable {
  /**
   * Loads the node's data, persists a new incarnation, and starts to participate.
   *
   * @throws {PaxosError} `damaged`, `wrong-directory`.
   */
  start(): Promise<void>;
  /**
   * Stops the node, waits for disk writes in flight and closes its files. Peers are not notified.
   * Waiting calls reject with `stopped`. Further calls have no effect, and the node cannot be
   * restarted.
   */
  stop(): Promise<void>;
  /**
   * Proposes a copy of `value` and resolves to the chosen value, which may be another node's. Waits
   * for as long as no quorum responds, so pass a `signal` to set a deadline. Only the first value
   * proposed on this node is used.
   *
   * @throws {PaxosError} `invalid-option`, `too-large`, `overloaded` or `not-started` if the value
   *   was not proposed; `stopped` if it may still be chosen.
   * @throws the signal's reason if it aborts first. The proposal continues and may be chosen.
   */
  propose(value: Uint8Array, options?: { readonly signal?: AbortSignal }): Promise<Uint8Array>;
  /**
   * Resolves to the chosen value without proposing a new one. It completes another node's proposal
   * if necessary. Rejects in the same cases as `propose`.
   */
  whenChosen(options?: { readonly signal?: AbortSignal }): Promise<Uint8Array>;
  /** The chosen value, once this node has learned it. */
  readonly chosen: Uint8Array | undefined;
  /**
   * Calls `listener` once if the node stops because a write failed or an invariant was violated.
   * Without a listener, that becomes a warning.
   */
  onFailure(listener: (error: PaxosError) => void): () => void;
  status(): SynodStatus;
  /** Returns human-readable reasons why the node does not know the chosen value yet. */
  explain(): string[];
  /** Returns gauges, and counters since the start. */
  metrics(): SynodMetrics;
}

export interface SynodStatus {
  readonly nodeId: string;
  /** The phase of this node's proposer. */
  readonly phase: "stopped" | "idle" | "prepare" | "accept" | "backoff";
  /** The ballot that this node's proposer has in progress. */
  readonly ballot: Ballot | undefined;
  /** False if the node is not an acceptor, lost its data, or waits to learn whether it did. */
  readonly votes: boolean;
  /** The highest ballot that this node has promised. It may not be durable yet. */
  readonly promised: Ballot | undefined;
  readonly isChosen: boolean;
}

export interface SynodMetrics {
  readonly messagesSent: number;
  /** Messages that the transport had no capacity or connection for. They are resent if needed. */
  readonly messagesDropped: number;
  readonly messagesReceived: number;
  /** Received messages that could not be decoded. */
  readonly messagesRefused: number;
  /** Calls that are waiting for the chosen value. */
  readonly waiting: number;
}
