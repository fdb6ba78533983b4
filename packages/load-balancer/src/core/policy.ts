import type { Key } from "@quorate/consistent-hashing";
import type { Random } from "@quorate/runtime";
import type { PickContext } from "../pick.ts";
import type { Fleet } from "./fleet.ts";

/** A chooser picks from the first `count` of `slots`, which are endpoints' indexes in `Fleet`. */
export interface Candidates {
  readonly slots: Int32Array;
  readonly count: number;
}

/** Picks from one set of candidates. Each priority and zone has its own chooser. */
export interface Chooser {
  /**
   * Called when the candidates or their weights change. There is at least one candidate, and the
   * array is not modified before the next call.
   */
  update(candidates: Candidates): void;
  /** Returns the slot of a candidate. Must not allocate. */
  pick(nowMs: number, context: PickContext | undefined): number;
}

/** Picks for the requests that have a `hashKey`. */
export interface KeyedChooser {
  update(candidates: Candidates): void;
  /** Returns the slot of a candidate. Must not allocate. */
  pick(key: Key): number;
  /** Load does not affect the owner. */
  ownerOf(key: Key): number;
  /** Same as `pick`, but skips the candidates that are not accepted. Returns -1 if none is left. */
  pickAmong(key: Key, accepts: (slot: number) => boolean): number;
}

/** Creates a policy for one client, with that client's own source of randomness. */
export type MakePolicy = (fleet: Fleet, random: Random) => Policy;

/**
 * Holds a policy's statistics for all endpoints, and creates choosers that use them. Calls arrive
 * in chronological order, and `fleet.inFlight` is current in each.
 */
export interface Policy {
  /**
   * Whether the policy prefers idle or fast endpoints. The balancer then withholds the endpoints
   * that fail or reject more requests than the others, except for trials.
   */
  readonly followsLoad?: boolean;
  chooser(): Chooser;
  /** Without it, keys are placed on a hash ring. */
  keyedChooser?(): KeyedChooser;
  /** Called when a slot is assigned to a new endpoint. Resets the slot's statistics. */
  joined?(slot: number, nowMs: number): void;
  started?(slot: number, nowMs: number): void;
  /**
   * Called when a request finishes. `latencyMs` is -1 if it yields no sample. If the request
   * `failed`, which includes a rejection or cancellation, it is only a lower bound.
   */
  finished?(
    slot: number,
    nowMs: number,
    latencyMs: number,
    failed: boolean,
    startedAtMs?: number,
  ): void;
  /** Returns the next slot to probe asynchronously. Called after each pick until it returns -1. */
  nextProbe?(nowMs: number): number;
  /** Called with a probe response: the server's requests in flight and its latency at that load. */
  probed?(slot: number, nowMs: number, inFlight: number, latencyMs: number): void;
  /** The latency estimate for `EndpointStatus`, or `undefined` if there is none. */
  expectedMs?(slot: number, nowMs: number): number | undefined;
}
