import { DurationHistogram } from "@quorate/runtime/metrics/internal";

/** Event counts since the node started. See `NodeMetrics`. */
export class Counters {
  proposals = 0;
  committed = 0;
  reads = 0;
  leaderChanges = 0;
  snapshotsTaken = 0;
  snapshotsSent = 0;
  snapshotsResumed = 0;
  snapshotsReceived = 0;
  messagesDropped = 0;
  messagesRefused = 0;
  readonly #diskWrites = new DurationHistogram();

  get diskWrites(): DurationHistogram {
    return this.#diskWrites;
  }

  snapshot(): Readonly<Omit<Counters, "snapshot" | "diskWrites">> {
    return Object.assign({}, this);
  }
}
