import { crc32 } from "node:zlib";
import { backoffBoundMs } from "@quorate/runtime/internal";
import { type Clock, FileSystemError, pause } from "@quorate/runtime";
import { isProgrammingError } from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import type { Disk } from "../disk/disk.ts";
import type { Segment } from "../sort/run-format.ts";
import type { AttemptId } from "../tracker/index.ts";
import type { LiveWorkers } from "./live-workers.ts";
import type { MapOutputs } from "./map-outputs.ts";
import type { MapSource } from "./map-source.ts";
import { SEGMENTS_HEADER } from "./message-rules.ts";
import {
  type JobStep,
  nodeOf,
  SEGMENTS,
  type SegmentsHeader,
  type SegmentsRequest,
} from "./protocol.ts";
import type { CheckedSegment } from "./run-task.ts";
import { segmentChecksum } from "./segment-sum.ts";
import { encodeWithLength, BrokenStreamError, StreamReader } from "./stream-reader.ts";
import type { WorkerSettings } from "./worker-options.ts";

/** Maximum size of a header, which lists one segment per spill of a map task. */
const MAX_HEADER_BYTES = 2 ** 24;

/** The output of these map attempts could not be fetched. */
export class FetchError extends Error {
  override readonly name = "FetchError";
  readonly maps: readonly AttemptId[];

  constructor(maps: readonly AttemptId[]) {
    super(`cannot fetch the output of ${maps.length} map tasks`);
    this.maps = maps;
  }
}

/** Dependencies of `fetchSegments`. */
export interface FetchDependencies {
  readonly worker: string;
  /** The step that the reduce belongs to. The source workers may have moved on to another. */
  readonly of: JobStep;
  readonly settings: WorkerSettings;
  readonly transport: Transport;
  readonly clock: Clock;
  readonly disk: Disk;
  /** This worker's own map output, which is read in place. */
  readonly outputs: MapOutputs;
  /** Dead workers are not contacted. The master reruns their maps (MapReduce paper, §3.3). */
  readonly alive: LiveWorkers;
}

/**
 * Copies one partition's segments to this worker's disk and verifies their checksums (MapReduce
 * paper, §3.1, step 5). Returns them in the order of `sources`.
 *
 * @throws {FetchError} If any map output cannot be fetched.
 * @throws The signal's reason, if it is aborted.
 */
export async function fetchSegments(
  partition: number,
  sources: readonly MapSource[],
  directory: string,
  signal: AbortSignal,
  dependencies: FetchDependencies,
): Promise<Segment[]> {
  const found = new Map<number, readonly Segment[]>();
  const { worker, outputs, settings, disk } = dependencies;
  const mapsByWorker = new Map<string, AttemptId[]>();
  const missing: AttemptId[] = [];
  for (const { attempt, worker: holder } of sources) {
    if (holder === worker) {
      const own = outputs.segments(attempt, partition);
      if (own?.every((segment) => isIntact(disk, segment))) found.set(attempt.task, own);
      else missing.push(attempt);
      continue;
    }
    mapsByWorker.getOrInsert(holder, []).push(attempt);
  }
  const waiting = [...mapsByWorker];
  const failures: unknown[] = [];
  const aborter = new AbortController();
  const end = (): void => aborter.abort();
  signal.addEventListener("abort", end);
  const fetchAll = async (): Promise<void> => {
    for (let next = waiting.shift(); next; next = waiting.shift()) {
      if (missing.length > 0 || aborter.signal.aborted) return;
      // The queue only shrinks, so its length gives each source its own file name.
      const file = `${directory}/from-${waiting.length}`;
      const fetch = new WorkerFetch(
        next[0],
        partition,
        next[1],
        file,
        aborter.signal,
        dependencies,
      );
      const failed = await fetch.run(found);
      // The first failure aborts the other fetches, whose sources must not be blamed.
      if (failed.length === 0 || aborter.signal.aborted) continue;
      missing.push(...failed);
      end();
    }
  };
  try {
    await Promise.all(
      Array.from({ length: settings.maxFetches }, () =>
        fetchAll().catch((error: unknown) => {
          failures.push(error);
          end();
        }),
      ),
    );
  } finally {
    signal.removeEventListener("abort", end);
  }
  signal.throwIfAborted();
  if (failures.length > 0) throw failures[0];
  if (missing.length > 0) throw new FetchError(missing);
  return sources.flatMap(({ attempt }) => found.get(attempt.task)!);
}

/** Verifies the checksum of a local segment. */
function isIntact(disk: Disk, segment: CheckedSegment): boolean {
  try {
    return segmentChecksum(disk, segment) === segment.crc32;
  } catch (error) {
    if (error instanceof FileSystemError) return false;
    throw error;
  }
}

/** Fetches one partition's segments from one worker. */
class WorkerFetch {
  readonly #from: string;
  readonly #partition: number;
  #remaining: readonly AttemptId[];
  readonly #file: string;
  readonly #signal: AbortSignal;
  readonly #dependencies: FetchDependencies;

  constructor(
    from: string,
    partition: number,
    maps: readonly AttemptId[],
    file: string,
    signal: AbortSignal,
    dependencies: FetchDependencies,
  ) {
    this.#from = from;
    this.#partition = partition;
    this.#remaining = maps;
    this.#file = file;
    this.#signal = signal;
    this.#dependencies = dependencies;
  }

  /** Returns the maps that could not be fetched. A retry resumes at the interrupted map task. */
  async run(found: Map<number, readonly Segment[]>): Promise<readonly AttemptId[]> {
    const { clock, settings, alive } = this.#dependencies;
    let failedTries = 0;
    for (let tries = 0; ; tries++) {
      if (!alive.has(this.#from)) return this.#remaining;
      const before = this.#remaining.length;
      const isAvailable = await this.#try(`${this.#file}-${tries}`, found);
      if (this.#remaining.length === 0 || !isAvailable || this.#signal.aborted)
        return this.#remaining;
      // Only tries without progress count toward the limit.
      failedTries = this.#remaining.length < before ? 0 : failedTries + 1;
      if (failedTries >= settings.fetchAttempts) return this.#remaining;
      await pause(clock, backoffBoundMs(settings.fetchRetryDelayMs, failedTries), [this.#signal]);
    }
  }

  /** Returns false if the source reports that it does not have the next map's output. */
  async #try(file: string, found: Map<number, readonly Segment[]>): Promise<boolean> {
    const { transport, clock, disk, settings, alive, of } = this.#dependencies;
    const controller = new AbortController();
    const timeout = clock.setTimer(settings.fetchTimeoutMs, () => controller.abort());
    const end = (): void => controller.abort();
    const unsubscribe = alive.onGone(this.#from, end);
    this.#signal.addEventListener("abort", end);
    if (this.#signal.aborted) end();
    try {
      const stream = await transport.openStream(nodeOf(this.#from), SEGMENTS, {
        signal: controller.signal,
      });
      const request: SegmentsRequest = {
        ...of,
        worker: this.#from,
        partition: this.#partition,
        maps: this.#remaining,
      };
      await stream.write(encodeWithLength(request));
      await stream.end();
      timeout.cancel();
      const reader = new StreamReader(stream, clock, settings.fetchTimeoutMs);
      const writer = disk.create(file);
      try {
        return await this.#receive(reader, file, writer, found);
      } finally {
        writer.close();
        stream.reset("done"); // No effect if the stream has finished.
      }
    } catch (error) {
      if (isRetryable(error)) return true;
      throw error;
    } finally {
      end(); // Resets the stream if it is still open.
      timeout.cancel();
      unsubscribe();
      this.#signal.removeEventListener("abort", end);
    }
  }

  async #receive(
    reader: StreamReader,
    file: string,
    writer: { append(bytes: Uint8Array): void },
    found: Map<number, readonly Segment[]>,
  ): Promise<boolean> {
    let position = 0;
    for (const attempt of this.#remaining) {
      const header = (await reader.readValue(MAX_HEADER_BYTES, SEGMENTS_HEADER)) as SegmentsHeader;
      if (!header.segments) return false;
      const segments: Segment[] = [];
      for (const { crc32: expected, ...segment } of header.segments) {
        let sum = 0;
        for await (const piece of reader.read(segment.bytes)) {
          sum = crc32(piece, sum);
          writer.append(piece);
        }
        if (sum !== expected) throw new BrokenStreamError("a segment failed its checksum");
        segments.push({ ...segment, file, position });
        position += segment.bytes;
      }
      found.set(attempt.task, segments);
      this.#remaining = this.#remaining.slice(1);
    }
    return true;
  }
}

/** Network and peer errors are retried. A local disk error or a bug fails the attempt. */
function isRetryable(error: unknown): boolean {
  return !(error instanceof FileSystemError || isProgrammingError(error));
}
