import type { Clock } from "@quorate/runtime";
import type { Transport, TransportStream, Unsubscribe } from "@quorate/transport";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { parseObject } from "../parse-object.ts";
import type { Committed } from "../state-machine.ts";
import { CHECKPOINT_WAIT_MS } from "./checkpoints.ts";
import type { Readiness } from "./readiness.ts";
import { progressOf, type Replica } from "./replica.ts";
import { decodeImage, type StateImage } from "./state-image.ts";
import { hasContents, STALLED_TRANSFER_MS } from "./state-sender.ts";

interface Parts {
  readonly log: ReconfigurableNode<Replica>;
  readonly transport: Transport;
  readonly readiness: Readiness;
  readonly clock: Clock;
}

/** The receiver writes a `Request` as JSON, and the source responds with a snapshot. */
const PROTOCOL = "quorate.replicate/state";
/** Entries that may be applied during a download. Their replay blocks the node. */
const MAX_REPLAYED_BYTES = 8 * 1024 * 1024;
const SAMPLE_BYTES = 2 * 1024 * 1024;

interface Request {
  readonly clusterId: string | undefined;
  /** The least log index that the snapshot must include. */
  readonly index: number;
}

/** Copies a trusted state to one member outside the log, so that the others keep serving. */
export class StateStream {
  readonly stop: Unsubscribe;
  readonly #parts: Parts;
  readonly #replica: Replica;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#replica = parts.log.machine;
    this.stop = parts.transport.onStream(PROTOCOL, (from, stream) => this.#serve(from, stream));
  }

  /** Returns the state of `source` at this replica's index or later, or undefined on a failure. */
  async download(source: string, isWanted?: () => boolean): Promise<StateImage | undefined> {
    // The caller falls back on a transfer through the log.
    return decodeImage("snapshot", this.#chunks(source, isWanted)).catch(() => undefined);
  }

  /**
   * Downloads and discards the first `SAMPLE_BYTES`, as a delay that is longer on a slower link.
   */
  async sample(source: string): Promise<void> {
    let bytes = 0;
    try {
      for await (const chunk of this.#chunks(source, () => bytes < SAMPLE_BYTES))
        bytes += chunk.length;
    } catch {
      // The download that follows counts the failure.
    }
  }

  async *#chunks(source: string, isWanted = (): boolean => true): AsyncIterable<Uint8Array> {
    const { log, transport } = this.#parts;
    const request: Request = { clusterId: log.status().clusterId, index: this.#replica.index };
    const stream = await transport.openStream(source, PROTOCOL);
    await stream.write(Buffer.from(JSON.stringify(request)));
    await stream.end();
    for await (const chunk of this.#watched(stream, stream)) {
      if (!isWanted()) return stream.reset("the rest of the state is not needed");
      yield chunk;
    }
  }

  /**
   * Replaces this replica's state with that of `source`. Resolves to whether it has.
   *
   * The replica keeps applying the log during the download, so the downloaded state may be behind
   * it. The entries applied in the meantime are therefore recorded, and those after the state's
   * index are replayed on it. That needs all of them, so the attempt fails if they exceed
   * `MAX_REPLAYED_BYTES`, or if the replica has skipped some by restoring a snapshot.
   */
  async adopt(source: string): Promise<boolean> {
    const { log, readiness, clock } = this.#parts;
    const replica = this.#replica;
    const { restoredIndex } = replica;
    const applied: Committed[] = [];
    let bytes = 0;
    replica.onEntry = (entry) => {
      bytes += entry.command.length;
      if (bytes <= MAX_REPLAYED_BYTES)
        applied.push({ ...entry, command: Buffer.from(entry.command) });
    };
    const image = await this.download(source, () => bytes <= MAX_REPLAYED_BYTES);
    const index = image ? progressOf(image).index : 0;
    await readiness.until(() => replica.index >= index, clock.now() + STALLED_TRANSFER_MS);
    replica.onEntry = undefined;
    const isComplete = bytes <= MAX_REPLAYED_BYTES && replica.restoredIndex === restoredIndex;
    if (!image || !isComplete || replica.index < index) return false;
    if (replica.isTrusted || readiness.isStopped) return false;
    replica.load(image);
    replica.apply(applied.filter((entry) => entry.index > index));
    // The adopted state is not in the log, so only a snapshot makes it durable. One that fails is
    // taken again when the node is idle.
    if (!replica.divergence) await log.takeSnapshot().catch(() => {});
    return true;
  }

  async #serve(from: string, stream: TransportStream): Promise<void> {
    const { log, readiness, clock } = this.#parts;
    const replica = this.#replica;
    const { voters, learners, clusterId } = log.status();
    if (![...voters, ...learners].includes(from)) return stream.reset("not a member");
    const chunks: Uint8Array[] = [];
    for await (const chunk of this.#watched(stream, stream)) chunks.push(chunk);
    const request = parseObject(Buffer.concat(chunks)) as Request | undefined;
    if (!request || request.clusterId !== clusterId) return stream.reset("another cluster");
    // A migration installs this state on all replicas, so its calls must have been verified.
    const isReady = (): boolean =>
      replica.isTrusted &&
      replica.index >= request.index &&
      !(replica.transfer && (replica.unverifiedCalls > 0 || hasContents(replica.transfer)));
    await readiness.until(isReady, clock.now() + 2 * CHECKPOINT_WAIT_MS);
    if (!isReady()) return stream.reset("no trusted state");
    for await (const chunk of this.#watched(stream, replica.snapshot())) await stream.write(chunk);
    await stream.end();
  }

  /** Yields the chunks, and resets the stream if they stall or the node stops. */
  async *#watched(
    stream: TransportStream,
    chunks: AsyncIterable<Uint8Array>,
  ): AsyncIterable<Uint8Array> {
    const { readiness, clock } = this.#parts;
    const progress = { atMs: clock.now(), isOver: false };
    void (async () => {
      const isOver = (): boolean => progress.isOver;
      while (!isOver() && !readiness.isStopped && clock.now() < progress.atMs + STALLED_TRANSFER_MS)
        await readiness.until(isOver, progress.atMs + STALLED_TRANSFER_MS);
      if (!isOver()) stream.reset("the copy has stalled, or its node has stopped");
    })();
    try {
      for await (const chunk of chunks) {
        progress.atMs = clock.now();
        yield chunk;
      }
    } finally {
      progress.isOver = true;
      readiness.notify();
    }
  }
}
