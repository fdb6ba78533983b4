import type { ReadConsistency, RejectionReason, UnknownReason } from "@quorate/replication";
import { type CommandErrorCode, KvError } from "../kv-error.ts";
import type { Lease } from "../lease/lease-table.ts";

/** The first byte of a request or reply message. */
export const VERSION = 2;

export function unsupportedVersion(version: number): KvError {
  return new KvError("unsupported-version", `protocol version ${version} is not ${VERSION}`);
}

/** A client's request. One message carries a batch of them. `command` is from `encodeCommand`. */
export type Request =
  | {
      readonly kind: "propose";
      readonly timeoutMs: number;
      readonly sessionId: number;
      readonly sequence: number;
      /** The client will not retry any lower sequence number, so their results can be dropped. */
      readonly answeredBelow: number;
      readonly command: Uint8Array;
    }
  /** Retries with the same `nonce` open one session. 0 means no nonce. */
  | { readonly kind: "open-session"; readonly timeoutMs: number; readonly nonce: number }
  | {
      readonly kind: "read";
      readonly timeoutMs: number;
      readonly consistency: ReadConsistency;
      readonly command: Uint8Array;
    }
  /** At most `MAX_KEEP_ALIVES` leases. */
  | {
      readonly kind: "keep-alive";
      readonly timeoutMs: number;
      readonly leases: readonly number[];
    }
  | { readonly kind: "time-to-live"; readonly timeoutMs: number; readonly lease: number }
  | { readonly kind: "leases"; readonly timeoutMs: number };

/** A node's reply to a request. A message with a single reply applies to the whole batch. */
export type Reply =
  | { readonly kind: "committed"; readonly index: number; readonly result: Uint8Array }
  | {
      readonly kind: "rejected";
      readonly reason: RejectionReason;
      readonly leader: string | undefined;
    }
  | { readonly kind: "unknown"; readonly reason: UnknownReason }
  | { readonly kind: "session"; readonly sessionId: number }
  | { readonly kind: "value"; readonly index: number; readonly result: Uint8Array }
  /** The node cannot serve the read now. `leader`, if known, may be able to. */
  | { readonly kind: "unreadable"; readonly leader: string | undefined }
  /** The request is invalid, or the store rejected it. */
  | { readonly kind: "refused"; readonly code: CommandErrorCode }
  /** The result of a keep-alive for each lease, in request order. */
  | { readonly kind: "kept"; readonly renewals: readonly RenewalResult[] }
  | { readonly kind: "time-to-live"; readonly lease: TimeToLive }
  | { readonly kind: "leases"; readonly leases: readonly Lease[] }
  /** The reply did not fit in the message, so the client must retry. The request may have run. */
  | { readonly kind: "deferred" };

export const DEFERRED: Reply = { kind: "deferred" };

/** The renewed TTL in seconds, or the failure. An `expired` lease has not been revoked yet. */
export type RenewalResult = number | "not-found" | "expired";

/** The state of a lease, as the leader reports it. */
export interface TimeToLive {
  readonly id: number;
  /** The granted TTL, in seconds. */
  readonly ttlSeconds: number;
  /** Time until the lease expires, in ms. 0 if it has expired but has not been revoked yet. */
  readonly remainingMs: number;
  /** The keys attached to the lease, in byte order. */
  readonly keys: readonly Uint8Array[];
}

/** Maximum requests per message. Small enough that early replies overlap with later work. */
export const MAX_REQUESTS = 256;

/** Approximate maximum size of a reply message, not counting its last reply. */
export const MAX_REPLY_BYTES = 1_048_576;

/** Maximum leases per keep-alive request. A client with more sends several requests. */
export const MAX_KEEP_ALIVES = 4_096;

// The positions are the numbers on the wire, so add new kinds at the end.
export const REQUEST_KINDS = [
  "propose",
  "open-session",
  "read",
  "keep-alive",
  "time-to-live",
  "leases",
] as const;
export const REPLY_KINDS = [
  "committed",
  "rejected",
  "unknown",
  "session",
  "value",
  "unreadable",
  "refused",
  "kept",
  "time-to-live",
  "leases",
  "deferred",
] as const;
export const CONSISTENCIES: readonly ReadConsistency[] = ["linearizable", "stale"];

export const REJECTION_REASONS: readonly RejectionReason[] = inWireOrder<RejectionReason>({
  "not-leader": 0,
  overloaded: 1,
  "too-large": 2,
  superseded: 3,
  stopped: 4,
  "session-expired": 5,
  "no-quorum": 6,
  "wrong-cluster": 7,
});

export const UNKNOWN_REASONS: readonly UnknownReason[] = inWireOrder<UnknownReason>({
  timeout: 0,
  aborted: 1,
  "leadership-lost": 2,
  snapshot: 3,
  stopped: 4,
  "connection-lost": 5,
});

/** Lists the names in wire order. The compiler rejects a missing name. */
function inWireOrder<Name extends string>(numbers: Record<Name, number>): readonly Name[] {
  const names = Object.keys(numbers) as Name[];
  return names.toSorted((a, b) => numbers[a] - numbers[b]);
}
