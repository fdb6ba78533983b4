import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { LimitOptions } from "@quorate/transport";
import { checkRange, DURATION, PROBABILITY, validate } from "../validation.ts";

/**
 * Steady-state behavior of the network. Partitions, clogs and slow links are injected with
 * the methods of `SimulatedNetwork`.
 */
export interface NetworkOptions extends LimitOptions {
  /**
   * One-way latency, in ms: `min` plus an exponential delay, averaging `mean` and capped at `max`.
   *
   * @default { min: 0, mean: 1, max: 20 }
   */
  readonly latencyMs?: LatencyOptions;
  /**
   * Bandwidth of every link, which remains after `heal()`. Connections that open under a limit pace
   * their streams as the TCP transport does.
   *
   * @default Infinity
   */
  readonly bytesPerSecond?: number;
  /**
   * Probability that a message is lost. As with TCP, a lost request or stream frame arrives
   * `retransmitMs` late instead.
   *
   * @default 0
   */
  readonly lossProbability?: number;
  /**
   * Probability that a message arrives twice. **This violates the `Transport` contract**, so leave
   * it at 0 for a protocol that relies on at-most-once delivery. Raft and Paxos must tolerate it.
   *
   * @default 0
   */
  readonly duplicationProbability?: number;
  /**
   * Probability that a message is delayed so that later ones can overtake it. This also violates
   * the `Transport` contract.
   *
   * @default 0
   */
  readonly reorderProbability?: number;
  /** Maximum extra delay of a reordered or duplicated message, in ms. @default 50 */
  readonly reorderWindowMs?: number;
  /** Extra delay of a lost request or stream frame, in ms. @default 200 */
  readonly retransmitMs?: number;
  /** Time to establish or re-establish a connection, in ms. @default 1 */
  readonly connectMs?: number;
  /**
   * Time until a connection breaks when it is blocked in both directions or the peer has lost
   * power, in ms. Uniformly distributed.
   *
   * @default { min: 1_000, max: 5_000 }
   */
  readonly silenceMs?: { readonly min: number; readonly max: number };
}

/** A latency distribution, in ms. Requires `0 <= min <= mean <= max`. */
export interface LatencyOptions {
  readonly min: number;
  readonly mean: number;
  readonly max: number;
}

export type CheckedNetworkOptions = Required<Omit<NetworkOptions, keyof LimitOptions>>;

const BOUND = required(DURATION);

const NETWORK_RULES: OptionRules<NetworkOptions> = {
  latencyMs: is.options<LatencyOptions>({ min: BOUND, mean: BOUND, max: BOUND }),
  bytesPerSecond: is.number({ min: 1, max: Infinity }),
  lossProbability: PROBABILITY,
  duplicationProbability: PROBABILITY,
  reorderProbability: PROBABILITY,
  reorderWindowMs: DURATION,
  retransmitMs: DURATION,
  connectMs: DURATION,
  silenceMs: is.options({ min: BOUND, max: BOUND }),
  // The transport validates its own limits.
  maxMessageBytes: is.anything,
  maxQueuedBytesPerPeer: is.anything,
  maxRequestsInFlightPerPeer: is.anything,
  maxStreamsPerPeer: is.anything,
  streamWindowBytes: is.anything,
};

/** Validates the options and applies defaults. @throws {SimulationError} `invalid-option`. */
export function checkedNetworkOptions(options: NetworkOptions): CheckedNetworkOptions {
  const {
    latencyMs = { min: 0, mean: 1, max: 20 },
    bytesPerSecond = Infinity,
    lossProbability = 0,
    duplicationProbability = 0,
    reorderProbability = 0,
    reorderWindowMs = 50,
    retransmitMs = 200,
    connectMs = 1,
    silenceMs = { min: 1_000, max: 5_000 },
  } = validate.options("the simulated network", options, NETWORK_RULES);
  checkRange("latencyMs", latencyMs);
  checkRange("silenceMs", silenceMs);
  return {
    latencyMs,
    bytesPerSecond,
    lossProbability,
    duplicationProbability,
    reorderProbability,
    reorderWindowMs,
    retransmitMs,
    connectMs,
    silenceMs,
  };
}
