import type { CommandErrorCode } from "../kv-error.ts";
import type { WatchRequest } from "../watch/watch-request.ts";
import type { StoreIdentity } from "./store-identity.ts";

/** A client's message on its watch stream. The client assigns IDs, unique within the stream. */
export type WatchCall =
  | {
      readonly kind: "watch";
      readonly watchId: number;
      /** `startRevision` is never 0, because the node's current revision may be out of date. */
      readonly request: Required<WatchRequest>;
      /** Whether the client wants `store` updates. */
      readonly wantsIdentity: boolean;
    }
  | { readonly kind: "cancel"; readonly watchId: number }
  /** Requests progress for all watches, once the log confirms that the node is up to date. */
  | { readonly kind: "progress"; readonly timeoutMs: number };

/** A node's message on a watch stream. Watches with identical updates share one message. */
export type WatchUpdate =
  | {
      readonly kind: "events";
      readonly watchIds: readonly number[];
      /** Whether the next update for these watches continues the last event's revision. */
      readonly isFragment: boolean;
      /** The output of `EventBatch.encode`. */
      readonly events: Uint8Array;
    }
  | { readonly kind: "progress"; readonly watchIds: readonly number[]; readonly revision: number }
  | { readonly kind: "compacted"; readonly watchId: number; readonly compactRevision: number }
  | {
      readonly kind: "refused";
      readonly watchId: number;
      readonly code: CommandErrorCode | "overloaded";
    }
  /** Replies to `progress`, even if there are no watches: the node is up to date. */
  | { readonly kind: "alive" }
  /** Replaces `alive` if the client set `wantsIdentity`, and precedes the stream's first events. */
  | { readonly kind: "store"; readonly store: StoreIdentity };

// The positions are the numbers on the wire, so add new kinds at the end.
export const CALL_KINDS = ["watch", "cancel", "progress"] as const;
export const UPDATE_KINDS = [
  "events",
  "progress",
  "compacted",
  "refused",
  "alive",
  "store",
] as const;
