import { addFrame } from "../protocol/frames.ts";
import { encodeUpdate } from "../protocol/watch-codec.ts";
import type { WatchMessage } from "./watch-message.ts";
import type { WatchRequest } from "./watch-request.ts";
import type { WatchStream } from "./watch-stream.ts";

/** Approximate maximum bytes collected per call, after which other work gets a turn. */
const CHUNK_BYTES = 262_144;

/** Encodes the messages of one client's watches under the client's IDs, merging identical ones. */
export class UpdateCollector {
  readonly #watches: WatchStream;
  readonly #clientIds = new Map<number, number>();
  readonly #localIds = new Map<number, number>();
  /** A message that was taken from the stream but could not be merged with its predecessor. */
  #lookahead: WatchMessage | "working" | undefined;

  constructor(watches: WatchStream) {
    this.#watches = watches;
  }

  /** @throws {KvError} Same as `WatchStream.watch`. */
  watch(clientId: number, request: WatchRequest): void {
    this.cancel(clientId);
    const localId = this.#watches.watch(request);
    this.#localIds.set(clientId, localId);
    this.#clientIds.set(localId, clientId);
  }

  cancel(clientId: number): void {
    const localId = this.#localIds.get(clientId);
    if (localId === undefined) return;
    this.#watches.cancel(localId);
    this.#remove(clientId, localId);
  }

  /** Appends pending updates to `chunk`. Returns true if more are pending. */
  collect(chunk: Uint8Array[]): boolean {
    for (let bytes = 0; bytes < CHUNK_BYTES;) {
      const first = this.#take();
      if (first === undefined) return false;
      if (first === "working") return true;
      const watchIds = [this.#clientIds.get(first.watchId)!];
      for (;;) {
        const other = this.#take();
        if (!canMerge(first, other)) {
          this.#lookahead = other;
          break;
        }
        watchIds.push(this.#clientIds.get(other.watchId)!);
      }
      bytes += this.#add(chunk, first, watchIds);
    }
    return true;
  }

  /** Returns the next message, or `working` if the stream must yield after reading history. */
  #take(): WatchMessage | "working" | undefined {
    const lookahead = this.#lookahead;
    this.#lookahead = undefined;
    const isUsable =
      lookahead === "working" || (lookahead && this.#clientIds.has(lookahead.watchId));
    return isUsable ? lookahead : this.#watches.next();
  }

  #add(chunk: Uint8Array[], message: WatchMessage, watchIds: readonly number[]): number {
    switch (message.kind) {
      case "events": {
        const { batch, isFragment } = message;
        const events = batch.encode();
        return addFrame(
          chunk,
          encodeUpdate({ kind: "events", watchIds, isFragment, events }),
          events,
        );
      }
      case "progress":
        return addFrame(
          chunk,
          encodeUpdate({ kind: "progress", watchIds, revision: message.revision }),
        );
      case "compacted": {
        const [watchId] = watchIds as [number];
        this.#remove(watchId, message.watchId);
        const { compactRevision } = message;
        return addFrame(chunk, encodeUpdate({ kind: "compacted", watchId, compactRevision }));
      }
    }
  }

  #remove(clientId: number, localId: number): void {
    this.#localIds.delete(clientId);
    this.#clientIds.delete(localId);
  }
}

/** Whether the two messages differ only in their watch ID. */
function canMerge(
  message: WatchMessage,
  other: WatchMessage | "working" | undefined,
): other is WatchMessage {
  if (other === undefined || other === "working" || other.kind !== message.kind) return false;
  if (message.kind === "events" && other.kind === "events") {
    return message.batch === other.batch && message.isFragment === other.isFragment;
  }
  if (message.kind !== "progress" || other.kind !== "progress") return false;
  return message.revision === other.revision;
}
