import { ReplicationError } from "../replication-error.ts";
import { decodeValue, encodeValue } from "./state/state-codec.ts";

/**
 * The name of an action and its arguments. If `timer` is set, the call runs that timer with its
 * stored arguments. Timers run in order of time, and `args` then lists the actions whose timers may
 * be overtaken, because the proposer's code does not have them.
 */
export type Call = readonly [action: string, args: unknown[], timer?: string];

export function isTimerCall(call: Call): boolean {
  return call[2] !== undefined;
}

/** Calls that were made on one node or client, in their order. */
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
  /** For a client's batch, the `caller` of the node that proposed it. */
  readonly via?: string;
  /**
   * Only in stored logs: a member whose release had no timers. The calls could not schedule any,
   * and must fail in the same way when they are replayed.
   */
  readonly memberWithoutTimers?: string;
}

/**
 * The hashes of each call's writes, from call number `from` on, as computed by a replica that was
 * in sync. The other replicas compare them with their own to detect divergence.
 */
export interface Checkpoint {
  readonly kind: "checkpoint";
  readonly from: number;
  readonly digests: readonly number[];
  /** The hashes of the same calls' net changes. Absent in the logs of earlier releases. */
  readonly effects?: readonly (number | undefined)[];
}

/** Announces that members may run different code. It covers no call. */
export const CODE_NOTICE: Checkpoint = { kind: "checkpoint", from: -1, digests: [] };

/** The effects of a transfer in addition to replacing the state. */
export interface InstallEffects {
  readonly version: number;
  /** Keeps batches suspended afterwards, so that a migration can follow. */
  readonly hold?: boolean;
  /** Whether the state comes from a backup. */
  readonly isRestored?: boolean;
  /** The actions that the sender ran to compute the state. */
  readonly changedBy?: readonly string[];
  /** Sets the time in the log back. */
  readonly timeMs?: number;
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
}

/** The steps by which one replica sends a complete state to all replicas, through the log. */
export type TransferEntry =
  /**
   * Suspends batches. Ignored unless the transfer in progress, if any, is the one in `replaces`.
   * `pauseMs` is the time for which a migration may block the sender before its first part.
   */
  | {
      readonly kind: "begin";
      readonly id: string;
      readonly replaces: string | undefined;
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

export type Entry = Batch | Checkpoint | TransferEntry;

/** The first byte of an entry, which distinguishes it from the commands of other state machines. */
const FORMAT = 0xa1;
const KINDS: readonly unknown[] = ["batch", "checkpoint", "begin", "part", "install", "abort"];

export function encodeEntry(entry: Entry): Uint8Array {
  return encodeValue(entry, FORMAT);
}

/** @throws {ReplicationError} `corrupt`. */
export function decodeEntry(bytes: Uint8Array): Entry {
  if (bytes[0] === FORMAT) {
    const entry = decodeValue(bytes.subarray(1)) as Entry;
    if (KINDS.includes(entry.kind)) return entry;
  }
  throw new ReplicationError(
    "corrupt",
    "the log has an entry that this version of replicate() did not write; " +
      "the directory may belong to another kind of node",
  );
}

/** A larger entry may take seconds to cross a link, so a late outcome is no reason to repeat it. */
export const SMALL_ENTRY_BYTES: number = 16 * 1024;
