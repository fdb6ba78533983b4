import { type Frame, ReplayRing } from "./replay-ring.ts";

/** A connection to a client. */
export interface Outlet {
  /** Returns false if the connection's buffer is full. Sending resumes after `drained`. */
  write(frame: Frame): boolean;
  /** Closes the connection immediately, because the client is too slow. */
  disconnect(): void;
  /** Sends a heartbeat. */
  heartbeat(): void;
  /** Closes the connection after the buffered frames. */
  end(): void;
}

/** Client statistics of a sink. */
export interface BroadcastCounts {
  /** Clients that are connected now. */
  readonly clients: number;
  /** Clients that were disconnected because they fell `replayBytes` behind. */
  readonly slowClients: number;
  /** Clients that were rejected because the events they requested are no longer retained. */
  readonly lateClients: number;
  /** Clients that were rejected at `maxClients`, or while the sink was not running. */
  readonly refusedClients: number;
}

interface Client {
  readonly outlet: Outlet;
  next: number;
  isWritable: boolean;
}

/**
 * Sends frames to many clients. Each client reads one shared ring buffer at its own speed, and is
 * disconnected if the ring overtakes it. A slow client thus uses no memory and delays no others.
 */
export class Broadcaster {
  readonly #ring: ReplayRing;
  readonly #clients = new Set<Client>();
  readonly #counts = { slowClients: 0, lateClients: 0, refusedClients: 0 };
  readonly #maxClients: number;
  /** Random ID of the current sequence of frame numbers. */
  #run = "";
  /** Whether new clients are admitted. */
  isOpen = false;
  #onProgress: (() => void) | undefined;

  constructor(replayBytes: number, maxClients: number) {
    this.#ring = new ReplayRing(replayBytes);
    this.#maxClients = maxClients;
  }

  get counts(): BroadcastCounts {
    return { clients: this.#clients.size, ...this.#counts };
  }

  get run(): string {
    return this.#run;
  }

  /** Sequence number of the next frame. */
  get next(): number {
    return this.#ring.next;
  }

  /** Returns the ID that a client uses to resume after a frame. */
  idOf(number: number): string {
    return `${this.#run}.${number}`;
  }

  /** Decides whether to admit a client that resumes after this ID, and counts a rejection. */
  admits(after: string | undefined): "yes" | "full" | "late" {
    if (!this.isOpen || this.#clients.size >= this.#maxClients) {
      this.#counts.refusedClients++;
      return "full";
    }
    if (this.#firstFrame(after) !== undefined) return "yes";
    this.#counts.lateClients++;
    return "late";
  }

  /** Starts sending to an admitted client. */
  add(outlet: Outlet, after: string | undefined): { drained(): void; remove(): void } {
    const client = { outlet, next: this.#firstFrame(after) ?? this.#ring.next, isWritable: true };
    this.#clients.add(client);
    this.#send(client);
    return {
      drained: () => {
        client.isWritable = true;
        if (this.#clients.has(client)) this.#send(client);
        this.#onProgress?.();
      },
      remove: () => {
        this.#clients.delete(client);
        this.#onProgress?.();
      },
    };
  }

  /** Switches to a new or a restored sequence. IDs of any other sequence become invalid. */
  reset(run: string, next: number): void {
    this.#run = run;
    this.#ring.reset(next);
    for (const client of this.#clients) client.next = next;
  }

  /**
   * Sends the frames of a checkpoint. Call it even if there are none, so that the replay buffer
   * shrinks back after a large checkpoint.
   */
  publish(frames: readonly Frame[]): void {
    this.#ring.add(frames);
    for (const client of this.#clients) {
      if (client.next >= this.#ring.first) {
        this.#send(client);
        continue;
      }
      this.#clients.delete(client);
      this.#counts.slowClients++;
      client.outlet.disconnect();
    }
  }

  heartbeat(): void {
    for (const { outlet, isWritable } of this.#clients) if (isWritable) outlet.heartbeat();
  }

  /** Resolves when every client has been sent all frames or has disconnected. */
  flushed(): Promise<void> {
    return new Promise((resolve) => {
      this.#onProgress = () => {
        for (const client of this.#clients) if (client.next < this.#ring.next) return;
        this.#onProgress = undefined;
        resolve();
      };
      this.#onProgress();
    });
  }

  end(): void {
    this.isOpen = false;
    for (const { outlet } of this.#clients) outlet.end();
    this.#clients.clear();
    this.#onProgress?.();
  }

  #firstFrame(after: string | undefined): number | undefined {
    if (after === undefined) return this.#ring.next;
    const [run, number = ""] = after.split(".");
    const next = Number(number) + 1;
    if (run !== this.#run || !/^\d+$/.test(number)) return undefined;
    return next >= this.#ring.first && next <= this.#ring.next ? next : undefined;
  }

  #send(client: Client): void {
    while (client.isWritable) {
      const frame = this.#ring.get(client.next);
      if (!frame) return;
      client.next++;
      client.isWritable = client.outlet.write(frame);
    }
  }
}
