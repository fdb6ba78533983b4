import type { Clock } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";
import type { TransportStream } from "@quorate/transport";
import type { Disk } from "../disk/disk.ts";
import { openedFile } from "../disk/opened-file.ts";
import { type AttemptId, attemptName } from "../tracker/index.ts";
import { SEGMENTS_REQUEST } from "./message-rules.ts";
import type { SegmentsHeader, SegmentsRequest, SentSegment } from "./protocol.ts";
import type { CheckedSegment } from "./run-task.ts";
import { encodeWithLength, StreamReader } from "./stream-reader.ts";

/** Maximum size of a request, which lists every map attempt to fetch. */
const MAX_REQUEST_BYTES = 2 ** 26;
const CHUNK_BYTES = 2 ** 18;
/** The limit of concurrent fetches. Further ones are rejected, and their senders retry. */
const MAX_SERVED = 64;

interface Held {
  readonly attempt: AttemptId;
  readonly segments: readonly CheckedSegment[];
}

/** Tracks the output of finished map attempts on this worker's disk, and serves it to reducers. */
export class MapOutputs {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #held = new Map<string, Held>();
  #served = 0;

  constructor(disk: Disk, clock: Clock, timeoutMs: number) {
    this.#disk = disk;
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
  }

  get attempts(): readonly AttemptId[] {
    return [...this.#held.values()].map(({ attempt }) => attempt);
  }

  add(attempt: AttemptId, segments: readonly CheckedSegment[]): void {
    this.#held.set(attemptName(attempt), { attempt, segments });
  }

  remove(attempt: AttemptId): void {
    this.#held.delete(attemptName(attempt));
  }

  clear(): void {
    this.#held.clear();
  }

  /** Returns `undefined` if this worker does not have the attempt's output. */
  segments(attempt: AttemptId, partition: number): readonly CheckedSegment[] | undefined {
    const held = this.#held.get(attemptName(attempt));
    return held?.segments.filter((segment) => segment.partition === partition);
  }

  /**
   * Handles one fetch request.
   *
   * @param isHeld Whether the request is for this worker's current ID, job and step. If not, the
   * output is reported as missing, even if an attempt with the same name exists.
   */
  async serve(
    isHeld: (request: SegmentsRequest) => boolean,
    stream: TransportStream,
  ): Promise<void> {
    if (this.#served >= MAX_SERVED) return stream.reset("overloaded");
    this.#served++;
    try {
      const reader = new StreamReader(stream, this.#clock, this.#timeoutMs);
      const request = (await reader.readValue(
        MAX_REQUEST_BYTES,
        SEGMENTS_REQUEST,
      )) as SegmentsRequest;
      for (const attempt of request.maps) {
        const segments = isHeld(request) ? this.segments(attempt, request.partition) : undefined;
        await this.#send(stream, attempt, segments);
      }
      await stream.end();
    } catch (error) {
      // The reducer requests the remaining maps again.
      stream.reset(messageOf(error));
    } finally {
      this.#served--;
    }
  }

  async #send(
    stream: TransportStream,
    attempt: AttemptId,
    segments: readonly CheckedSegment[] | undefined,
  ): Promise<void> {
    const listed = segments?.map(withoutLocation);
    const header: SegmentsHeader = { attempt, ...(listed && { segments: listed }) };
    await this.#write(stream, encodeWithLength(header));
    for (const segment of segments ?? []) await this.#sendBytes(stream, segment);
  }

  async #sendBytes(
    stream: TransportStream,
    { file, position, bytes }: CheckedSegment,
  ): Promise<void> {
    using reader = openedFile(this.#disk.open(file));
    for (let at = 0; at < bytes; at += CHUNK_BYTES) {
      // The transport takes ownership of each chunk, so the buffer cannot be reused.
      const chunk = new Uint8Array(Math.min(CHUNK_BYTES, bytes - at));
      if (reader.read(chunk, position + at) < chunk.length) throw new Error(`${file} is truncated`);
      await this.#write(stream, chunk);
    }
  }

  /** Has a timeout, so that a reducer that stops reading does not count toward `MAX_SERVED`. */
  async #write(stream: TransportStream, chunk: Uint8Array): Promise<void> {
    const timeout = this.#clock.setTimer(this.#timeoutMs, () => {
      stream.reset(`the reducer read nothing for ${this.#timeoutMs} ms`);
    });
    try {
      await stream.write(chunk);
    } finally {
      timeout.cancel();
    }
  }
}

function withoutLocation({
  partition,
  bytes,
  records,
  blockBytes,
  crc32,
}: CheckedSegment): SentSegment {
  return { partition, bytes, records, blockBytes, crc32 };
}
