/** The requests of `connect()` and the replies of a node. Both are encoded like the state. */
import type { ReplicationErrorCode } from "../../replication-error.ts";
import type { TopicEvent } from "../entries/emitted-events.ts";
import type { Call } from "../entries/entry.ts";
import type { SentResults } from "../entries/sent-results.ts";
import type { ActionEvent } from "../history/action-history.ts";
import type { PackedChanges } from "../history/change.ts";
import { encodeValue } from "../state/state-codec.ts";

export const CLIENT_PROTOCOL = "quorate.replicate/client";
/** For `EventsRequest` and `WakeRequest`, whose size is not limited by `maxRequestBytes`. */
export const EVENTS_PROTOCOL = "quorate.replicate/events";
/** Starts the `caller` of a client's batches. Those of nodes have no slash. */
export const CLIENT_PREFIX = "client/";
/** The longest time for which a request waits for the rest of the cluster, except a large batch. */
export const ATTEMPT_MS = 2_000;
/** The highest value of a node's `maxRequestBytes`. */
export const LARGEST_REQUEST_BYTES: number = 8 * 1024 * 1024;

/**
 * The most calls in a request of the kind `calls`, which is also limited to `MAX_BATCH_BYTES`.
 * Release 0.3.0 runs a whole batch, whatever the size of its results, and this leaves 64 KiB for
 * each. It does not understand `many-calls`.
 */
export const MAX_FEW_CALLS = 125;

export const NO_HISTORY = "the node keeps no history; give all nodes the option backups or history";

/** A place in the actions of one cluster. */
export interface Cursor {
  readonly clusterId: string | undefined;
  readonly index: number;
}

export interface CallsRequest {
  readonly kind: "calls" | "many-calls";
  readonly caller: string;
  /** A retry has the same number, and the same calls or the first of them. */
  readonly sequence: number;
  readonly calls: readonly Call[];
  /** Whether the client reads `joined-results`. Absent on release 0.3.0, whose nodes ignore it. */
  readonly joinsResults?: true;
  /** Same as in `Attempt`. */
  readonly mayBeSlow?: true;
  /** Same as in `Submission`. Release 0.3.0 sends only `mayBeSlow`, which implies it. */
  readonly isRepeat?: true;
}

export interface QueryRequest {
  /** The reply to an `indexed-query` has the log index of the state. */
  readonly kind: "query" | "indexed-query";
  readonly query: string;
  readonly args: readonly unknown[];
  /** Whether the query may be blocking another node. */
  readonly isRepeat?: true;
}

/** Waits for the actions after the cursor. */
export interface ChangesRequest {
  readonly kind: "changes";
  readonly after: Cursor | undefined;
  /** Other actions are left out. */
  readonly actions?: readonly string[];
  /** The node replies without waiting for an action. */
  readonly isImmediate?: true;
}

/** Waits for the stored changes after a position. Release 0.3.0 does not understand it. */
export interface FeedRequest {
  readonly kind: "feed";
  /** Same as in `ChangesOptions`. */
  readonly after: string | undefined;
}

/** Long-polls for events. A feed combines all topic subscriptions of one client or node. */
export interface EventsRequest {
  readonly kind: "events";
  /** Counts the feed's requests. */
  readonly sequence: number;
  /**
   * Whether `added` lists all topics of the feed. Otherwise, `added` and `removed` are changes
   * since the previous request, and a node that did not serve that one replies `no-session`.
   */
  readonly isComplete: boolean;
  readonly after: Cursor | undefined;
  readonly added: readonly string[];
  readonly removed: readonly string[];
  /** The node replies without waiting for an event. */
  readonly isImmediate: boolean;
}

/** Ends the wait of an `EventsRequest`, so that the next one can add topics. Its reply is not used. */
export interface WakeRequest {
  readonly kind: "wake";
}

export type Request = CallsRequest | QueryRequest | ChangesRequest | FeedRequest;

export interface EventsPage {
  readonly kind: "events";
  readonly events: readonly TopicEvent[];
  /** Whether the events up to `upTo` are unknown. */
  readonly isGap: boolean;
  /** The log index after which the node sends the events of the added topics. */
  readonly addedAfter: number;
  readonly upTo: Cursor;
}

/** After `no-session`, the next request must be complete. */
export type EventsReply = EventsPage | { readonly kind: "no-session" };

export type Reply =
  | {
      readonly kind: "results";
      /** One encoded `SentResult` for each call that has run, or for the query. */
      readonly results: readonly Uint8Array[];
      /** The number of calls that have run, if the others can be sent again in a new batch. */
      readonly ran?: number;
      readonly index?: number;
    }
  /** The results of the calls that have run. The others can be sent again in a new batch. */
  | {
      readonly kind: "joined-results";
      readonly results: SentResults;
      /** The limit for the estimated size of a request of `many-calls`, or 0 if the node takes none. */
      readonly maxBatchBytes: number;
    }
  | EventsReply
  | { readonly kind: "changes"; readonly events: readonly ActionEvent[]; readonly upTo: Cursor }
  /** The first batch may start with changes that the reader has. `upTo` is the position for the next request. */
  | { readonly kind: "feed"; readonly changes: PackedChanges[]; readonly upTo: string }
  /** Another attempt, on any node, may succeed. */
  | {
      readonly kind: "retry";
      readonly problem: Problem;
      readonly mayBeApplied: boolean;
      /** Waiting does not help, so the request is rejected once every node has this problem. */
      readonly isPermanent?: true;
      /** The node to try next, because any other would forward one more copy of a large batch. */
      readonly leader?: string | undefined;
    }
  /**
   * This attempt applied nothing, and a retry would fail too. With `actions`, only the calls of
   * those actions are rejected, and with `isForKeys` only those with an idempotency key. The others
   * can be sent again.
   */
  | {
      readonly kind: "rejected";
      readonly problem: Problem;
      readonly actions?: readonly string[];
      readonly isForKeys?: true;
    };

export interface Problem {
  readonly code: ReplicationErrorCode;
  readonly message: string;
}

export function encode(message: Request | EventsRequest | WakeRequest | Reply): Uint8Array {
  return encodeValue(message);
}
