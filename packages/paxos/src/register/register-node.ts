import type { Clock, Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { PaxosError } from "../paxos-error.ts";
import type { RegisterOutcome, Versioned } from "./core/outcome.ts";
import type { Version } from "./core/version.ts";
import type { RegisterStorage } from "./storage/register-storage.ts";

/** The dependencies of a register node. */
export interface RegisterDependencies {
  /** Also provides the node's ID. Start it before the node, and stop it after the node. */
  readonly transport: Transport;
  /** @default a `LogRegisterStorage` in `directory`, on the real file system */
  readonly storage?: RegisterStorage;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

export interface CallOptions {
  /** Ends the call with reason `aborted`. If the outcome is `unknown`, it may still take effect. */
  readonly signal?: AbortSignal;
  /**
   * Timeout in ms, at least 1.
   *
   * @default the node's `timeoutMs`, or for `changeMembers` 60_000 since its last progress
   */
  readonly timeoutMs?: number;
}

/** The condition of a `compareAndSet`. */
export type Expected =
  /** The key has these bytes, or has no value if `value` is undefined. */
  | { readonly value: Uint8Array | undefined }
  /** The key's last write has this version. A later write of the same bytes does not match. */
  | { readonly version: Version };

/** The result of a `compareAndSet`. */
export type CompareAndSetResult =
  | { readonly matched: true; readonly version: Version }
  /** `current` is the value that the key had instead. */
  | { readonly matched: false; readonly current: Versioned | undefined };

/**
 * A replicated map of registers. Any node serves every operation, and the operations on one key are
 * linearizable. Values are copied, so the caller may reuse its buffers.
 *
 * Operations resolve to a `RegisterOutcome`. They reject only for a programming error, with the
 * `PaxosError` code `invalid-option` or `not-started`. A key must be a non-empty, well-formed
 * string of at most `maxKeyBytes`, and a value must be a `Uint8Array`.
 */
export interface RegisterNode extends AsyncDisposable {
  /**
   * Loads the node's data, persists a new incarnation, and starts to participate.
   *
   * @throws {PaxosError} `damaged`, `wrong-directory`.
   */
  start(): Promise<void>;
  /**
   * Rejects new operations, gives those in flight up to `drainTimeoutMs` to finish, ends the rest
   * as `stopped` and closes the files. Peers are not notified. Further calls have no effect, and
   * the node cannot be restarted.
   */
  stop(): Promise<void>;
  /** Reads a key. The result is undefined if the key has no value. */
  get(key: string, options?: CallOptions): Promise<RegisterOutcome<Versioned | undefined>>;
  /** Sets a key unconditionally. The result is the new version. */
  set(key: string, value: Uint8Array, options?: CallOptions): Promise<RegisterOutcome<Version>>;
  /**
   * Sets a key if it matches `expected`. A `value` of undefined deletes it. With an expected
   * version, the call is safe to retry after `unknown`, because a version matches at most once.
   */
  compareAndSet(
    key: string,
    expected: Expected,
    value: Uint8Array | undefined,
    options?: CallOptions,
  ): Promise<RegisterOutcome<CompareAndSetResult>>;
  /**
   * Replaces a key's value with `change(current)`. `change` receives a copy, which it may modify and
   * return, or undefined if the key has no value. Returning the argument unmodified keeps the value
   * and its version, and returning null deletes the key.
   *
   * `change` runs on this node, once per ballot, and only one of its results is applied. It must be
   * synchronous, fast and free of side effects.
   *
   * @throws any error that `change` throws, or `invalid-option` if it returns anything but bytes, null
   *   or its argument. The key is then unchanged.
   */
  update(
    key: string,
    change: (current: Uint8Array | undefined) => Uint8Array | null | undefined,
    options?: CallOptions,
  ): Promise<RegisterOutcome<Versioned | undefined>>;
  /** Deletes a key. The result is whether it had a value. Its space is reclaimed later. */
  delete(key: string, options?: CallOptions): Promise<RegisterOutcome<boolean>>;
  /**
   * Makes `members` the acceptors. Every key is sent to them, and a majority of them stores it
   * before the change commits. To restore the vote of a node that lost its data, include it in
   * `members`.
   *
   * The outcome is `rejected` with reason `unavailable` if a majority of the new members is
   * unreachable, because the change would stop the cluster. After `unknown`, the cluster uses the
   * old members, or both sets, until any node calls this method again. The same node resumes the
   * copy where it stopped.
   *
   * The call retries an unreachable new member until its timeout, and `explain()` names that node.
   * The old and new members together must be at most 31.
   *
   * @throws {PaxosError} `invalid-option`, `not-started`, or `wrong-directory` if a new member has
   *   the data of another cluster.
   */
  changeMembers(
    members: readonly string[],
    options?: CallOptions,
  ): Promise<RegisterOutcome<readonly string[]>>;
  /**
   * Calls `listener` once if the node stops because its disk failed or an invariant was violated.
   * Without a listener, that becomes a warning.
   */
  onFailure(listener: (error: PaxosError) => void): () => void;
  status(): RegisterStatus;
  /** Returns human-readable reasons why operations are waiting. */
  explain(): string[];
  /** Returns gauges, and counters since the start. */
  metrics(): RegisterMetrics;
}

export interface RegisterStatus {
  readonly nodeId: string;
  readonly isRunning: boolean;
  /** The epoch of the latest configuration that this node knows. Each change adds two. */
  readonly epoch: number;
  readonly members: readonly string[];
  /** The new members while a change is in progress. */
  readonly nextMembers: readonly string[] | undefined;
  /** Whether this node is an acceptor. False if it is not a member or lost its data. */
  readonly votes: boolean;
}

export interface RegisterMetrics {
  readonly framesSent: number;
  /** Frames dropped because the transport could not send them, or this node's disk was behind. */
  readonly framesDropped: number;
  readonly framesReceived: number;
  /** Received frames that could not be decoded. */
  readonly framesRefused: number;
  /** Operations in flight or queued. */
  readonly operations: number;
  /** Keys with operations in flight. */
  readonly busyKeys: number;
  /** Keys whose next write from this node takes one round trip. */
  readonly promisedKeys: number;
  /** Keys whose state is cached in memory. */
  readonly keysInMemory: number;
  /** Keys that this acceptor stores on disk. */
  readonly keysOnDisk: number;
  readonly indexBytes: number;
  readonly logRecords: number;
  /** Deleted keys that this node has scheduled for garbage collection. */
  readonly keysToCollect: number;
  readonly keysCollected: number;
}
