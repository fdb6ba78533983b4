import type { EventBatch } from "./watch-event.ts";

/** A message from a `WatchStream`. Each watch receives its events once, in order. */
export type WatchMessage =
  /**
   * Events of whole revisions, unless `isFragment` is set. In that case, the next message for this
   * watch continues the last revision.
   */
  | {
      readonly kind: "events";
      readonly watchId: number;
      /** The store's revision when the message was created. At least that of the last event. */
      readonly revision: number;
      readonly batch: EventBatch;
      readonly isFragment: boolean;
    }
  /** The watch has received every event up to this revision. */
  | { readonly kind: "progress"; readonly watchId: number; readonly revision: number }
  /**
   * The watch has ended because its next events were compacted. To recover, read the keys at
   * `compactRevision` and start a new watch there.
   */
  | { readonly kind: "compacted"; readonly watchId: number; readonly compactRevision: number };
