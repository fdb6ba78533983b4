import { ReplicationError } from "../../replication-error.ts";
import type { Shape } from "../definition/shape.ts";
import type { StoredKey } from "../keys/stored-keys.ts";
import { decodeValue, encodeValue, replaceRoot } from "../state/state-codec.ts";
import type { TimerWrite } from "../timers/timers.ts";
import type { EmittedEvent } from "./emitted-events.ts";
import type { SentResults } from "./sent-results.ts";

/**
 * The name of an action and its arguments. If `timer` is set, the call runs that timer with its
 * stored arguments. Timers run in order of time, and `args` then lists the actions whose timers may
 * be overtaken, because the proposer's code does not have them. `key` is an idempotency key.
 */
export type Call = readonly [
  action: string,
  args: unknown[],
  timer?: string | undefined,
  key?: string,
];

export function isTimerCall(call: Call): boolean {
  return call[2] !== undefined;
}

export function hasKey(call: Call): boolean {
  return call[3] !== undefined;
}

/** Calls that were made on one node or client, in their order. Until release 0.2.0, an entry. */
export interface Batch {
  readonly kind: "batch";
  /** Random ID of a client, or of one run of a node. It also seeds the actions' random numbers. */
  readonly caller: string;
  /** Counts the caller's batches. A batch is applied only if this exceeds all earlier ones. */
  readonly sequence: number;
  /** The state version that the caller's code expects. */
  readonly version: number;
  /** The caller's wall clock, or that of the other members if it disagrees with them. */
  readonly timeMs: number;
  readonly calls: readonly Call[];
  /**
   * Only in stored logs: a member whose release had no timers. The calls could not schedule any,
   * and must fail in the same way when they are replayed.
   */
  readonly memberWithoutTimers?: string;
}

/** Only in logs of release 0.2.0 and earlier: the hashes of the calls from number `from` on. */
export interface Checkpoint {
  readonly kind: "checkpoint";
  readonly from: number;
  readonly digests: readonly number[];
}

/** The flags that describe how a call ended. */
export const OUTCOME = {
  /** Its action threw. A call that was rejected without a complete run has no flag. */
  threw: 1,
  hasWrites: 2,
  /** It changed the state or a timer. */
  hasChanged: 4,
  /** Listeners of each action get it. */
  isListed: 8,
} as const;

/** The effects and results of a batch. */
export interface RanBatch {
  readonly caller: string;
  readonly sequence: number;
  /** The value of `this.now`. */
  readonly timeMs: number;
  /** The encoded `Batch`. Replicas decode it only for a listener. */
  readonly calls: Uint8Array;
  /** The `OUTCOME` of each call that has run. The caller sends any later ones in a new batch. */
  readonly outcomes: Uint8Array;
  /** The writes of the calls that have any, in the format of `state/write-format.ts`. */
  readonly writes: Uint8Array;
  readonly timers: readonly (readonly [position: number, write: TimerWrite])[];
  readonly events: readonly EmittedEvent[];
  /** The idempotency keys that it has added. Present if any of its calls has one. */
  readonly keys?: readonly StoredKey[];
  /** The actions that changed the state or a timer. */
  readonly changedBy: readonly string[];
  /** Whether no call but a timer's changed the state or a timer. */
  readonly hasOnlyTimers: boolean;
  readonly results?: SentResults;
  /** Instead of `results` if the caller ran the batch itself: an index into `Submission.runs`. */
  readonly run?: number;
}

/**
 * The latest run of a slow call with the full time limit. The log records one at a time, and only
 * liveness depends on it.
 */
export interface LongRun {
  /** Identifies the call or the timer. */
  readonly subject: string;
  readonly action: string;
  readonly isTimer: boolean;
  readonly by: string;
  readonly isRunning: boolean;
  /** The number of consecutive long runs of the subject that have not returned, this one included. */
  readonly unfinished: number;
  /** The duration of its last run that has returned, or 0. */
  readonly tookMs: number;
  /** Replicas ignore this record if they have one from a later log index. */
  readonly after: number;
}

/** The effects of some batches on the state of revision `base`. Replicas with another revision skip it. */
export interface Round {
  readonly kind: "round";
  readonly base: number;
  /** Whether the code that ran them has `events`. */
  readonly hasEvents: boolean;
  /** With `events`, the `codeDigest` of its batches. Release 0.3.0 writes none. */
  readonly code?: number;
  readonly batches: readonly RanBatch[];
  /** The end of a long run. Replicas record it even if they skip the round. */
  readonly longRun?: LongRun | undefined;
  /** Whether it rejects the subject of the log's long run, whose count then starts again. */
  readonly hasRejected?: true | undefined;
  /** Set if it returns a path of the state to an earlier place. Release 0.3.0 ignores it. */
  readonly restored?: { readonly to: string; readonly path: readonly string[] };
}

/**
 * Asks the other nodes to run no round until the next one is applied, for at most `forMs`. Ignored
 * unless the hold in force, if any, is the one at the log index `replaces`.
 */
export interface Hold {
  readonly kind: "hold";
  readonly by: string;
  readonly forMs: number;
  readonly replaces: number | undefined;
  /** Announces a long run. */
  readonly longRun?: LongRun | undefined;
}

/** Adds those properties to a state of this version that no node has declared before. */
export interface Declaration {
  readonly kind: "declare";
  readonly version: number;
  readonly properties: object;
  /** Is recorded, and changes neither the state nor its revision. Release 0.3.0 ignores it. */
  readonly shape?: Shape;
}

/** A part of an entry that is too large for the log. The last part applies the entry. */
export interface Piece {
  readonly kind: "piece";
  readonly id: string;
  readonly piece: number;
  readonly pieces: number;
  readonly bytes: Uint8Array;
}

/** The effects of a transfer in addition to replacing the state. */
export interface InstallEffects {
  readonly version: number;
  /** The names of the declared properties. Absent in the logs of release 0.2.0 and earlier. */
  readonly declared?: readonly string[] | undefined;
  readonly shape?: Shape | undefined;
  /** Only in those logs: keeps batches suspended afterwards. */
  readonly hold?: boolean;
  /** Whether the state comes from a backup. */
  readonly isRestored?: boolean;
  /** Replaces the store ID. */
  readonly history?: string | undefined;
  /** The value for `Progress.lastChange`, if the state is that of a backup. */
  readonly lastChange?: string | undefined;
  /** Sets the time in the log. If that goes back, `epoch` increases. */
  readonly timeMs?: number;
  /** Replaces the epoch of the marks. Release 0.3.0 ignores it. */
  readonly epoch?: number;
  /** The last batches that a backup has, so that no client repeats one. Release 0.3.0 ignores it. */
  readonly sequences?: ReadonlyMap<string, number> | undefined;
  /** The place that the state had. Absent for a backup of release 0.3.0. */
  readonly restoredTo?: string | undefined;
  /** Replicas keep their state, and also their timers unless the transfer has parts. */
  readonly keepsState?: boolean;
}

/** Replaces the state with the parts of a transfer. */
export interface Install extends InstallEffects {
  readonly kind: "install";
  readonly id: string;
  readonly parts: number;
  /** The number of the first frame that holds timers instead of the state, if there are any. */
  readonly timersFrom?: number;
  /** Whether the last frames hold the idempotency keys of a backup. */
  readonly hasKeys?: true;
}

/** The steps by which one replica sends a complete state to all replicas, through the log. */
export type TransferEntry =
  /**
   * Suspends rounds. Ignored during another transfer, unless that is the one in `replaces`.
   * `pauseMs` is the time for which a migration may block the sender before its first part.
   */
  | {
      readonly kind: "begin";
      readonly id: string;
      readonly replaces?: string | undefined;
      readonly pauseMs?: number;
    }
  /** The next bytes of frame number `frame`. `part` counts all parts of the transfer. */
  | {
      readonly kind: "part";
      readonly id: string;
      readonly part: number;
      readonly frame: number;
      readonly bytes: Uint8Array;
    }
  | Install
  | { readonly kind: "abort"; readonly id: string };

export type Entry = Round | Hold | Declaration | Piece | TransferEntry | Batch | Checkpoint;

/**
 * The first byte of an entry, which distinguishes it from the commands of other state machines.
 * Release 0.3.0 would ignore idempotency keys, so an entry with any has a byte that it rejects.
 */
const FORMAT = { calls: 0xa1, writes: 0xa2, keys: 0xa3 };
const KINDS: ReadonlySet<unknown> = new Set<Entry["kind"]>([
  "round",
  "hold",
  "declare",
  "piece",
  "begin",
  "part",
  "install",
  "abort",
  "batch",
  "checkpoint",
]);

export function encodeEntry(entry: Entry): Uint8Array {
  return encodeValue(entry, formatOf(entry));
}

/** Same as `encodeEntry`, but takes the bytes of the calls from the request that they were decoded from. */
export function encodeBatch(batch: Batch, request: Uint8Array): Uint8Array {
  return replaceRoot(request, { ...batch, calls: [] }, formatOf(batch)) ?? encodeEntry(batch);
}

function formatOf(entry: Entry): number {
  return hasKeys(entry) ? FORMAT.keys : FORMAT.writes;
}

function hasKeys(entry: Entry): boolean {
  if (entry.kind === "batch") return entry.calls.some(hasKey);
  if (entry.kind === "round") return entry.batches.some(({ keys }) => keys);
  return entry.kind === "install" && entry.hasKeys === true;
}

/** Whether release 0.2.0 or an earlier one wrote the entry. */
export function isOfCallLog(bytes: Uint8Array): boolean {
  return bytes[0] === FORMAT.calls;
}

/** @throws {ReplicationError} `corrupt`. */
export function decodeEntry(bytes: Uint8Array): Entry {
  if (bytes[0] === FORMAT.writes || bytes[0] === FORMAT.keys || isOfCallLog(bytes)) {
    const entry = decodeValue(bytes.subarray(1)) as Entry;
    if (KINDS.has(entry.kind)) return entry;
  }
  throw new ReplicationError(
    "corrupt",
    "the log has an entry that this version of replicate() did not write; " +
      "the directory may belong to another kind of node",
  );
}

/** A larger entry may take seconds to cross a link, so a late outcome is no reason to repeat it. */
export const SMALL_ENTRY_BYTES: number = 16 * 1024;
