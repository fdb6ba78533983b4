import { setImmediate } from "node:timers/promises";
import type { Clock } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { onTestFinished } from "vitest";
import { filesSource, type FilesSourceOptions, textLines } from "../../../src/files.ts";
import type { Batch, Source } from "../../../src/index.ts";

type Positions = ReadonlyMap<string, unknown>;

/** Options that read the lines of the directory `/in`. */
export const lines: FilesSourceOptions<string> = { directory: "/in", format: textLines() };

/** Creates a disk with these files in `/in`. */
export async function diskWith(
  files: Readonly<Record<string, string | Uint8Array>>,
): Promise<MemoryFileSystem> {
  const disk = new MemoryFileSystem();
  await disk.makeDirectory("/in");
  for (const [name, content] of Object.entries(files)) await append(disk, name, content);
  return disk;
}

/** Appends to a file in `/in`, and creates it if it is missing. */
export async function append(
  disk: MemoryFileSystem,
  name: string,
  content: string | Uint8Array,
): Promise<void> {
  const path = `/in/${name}`;
  const file = await disk.open(path).catch(() => disk.open(path, { create: "new" }));
  await file.write(Buffer.from(content as string), await file.size());
  await file.close();
}

export async function opened<T>(
  source: Source<T>,
  positions: Positions = new Map(),
  signal: AbortSignal = new AbortController().signal,
): Promise<AsyncIterator<Batch<T>>> {
  const reader = await source.open({ id: "in", subtask: 0, subtasks: 1, positions, signal });
  return (reader as AsyncIterable<Batch<T>>)[Symbol.asyncIterator]();
}

export async function batchesOf<T>(
  source: Source<T>,
  positions?: Positions,
): Promise<readonly Batch<T>[]> {
  const iterator = await opened(source, positions);
  const batches: Batch<T>[] = [];
  for (let next = await iterator.next(); !next.done; next = await iterator.next()) {
    batches.push(next.value);
  }
  return batches;
}

export async function recordsOf<T>(
  disk: MemoryFileSystem,
  options: FilesSourceOptions<T>,
  positions?: Positions,
): Promise<readonly T[]> {
  const batches = await batchesOf(filesSource(options, { fileSystem: disk }), positions);
  return batches.flatMap(({ records }) => records);
}

/** Returns the positions that a checkpoint would store after these batches. */
export function positionsOf(batches: readonly Batch<unknown>[], before?: Positions): Positions {
  const after = batches.map(({ split = "", position }) => [split, position] as const);
  return new Map([...(before ?? []), ...after]);
}

/** Runs a following source one poll at a time, on a virtual clock. */
export class Follower<T> {
  readonly batches: Batch<T>[] = [];
  readonly #clock = new VirtualClock();
  #isWaiting = false;
  #failure: { readonly error: unknown } | undefined;

  /** Resolves when the source has read all that it can, and waits for its next poll. */
  static async start<T>(
    disk: MemoryFileSystem,
    options: FilesSourceOptions<T>,
    positions?: Positions,
  ): Promise<Follower<T>> {
    const follower = new Follower<T>();
    const clock: Clock = {
      now: () => follower.#clock.now(),
      wallTime: () => follower.#clock.wallTime(),
      setTimer: (delayMs, callback) => {
        follower.#isWaiting = true;
        return follower.#clock.setTimer(delayMs, callback);
      },
    };
    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    const source = filesSource({ ...options, follow: true }, { fileSystem: disk, clock });
    void follower.#collect(await opened(source, positions, stop.signal));
    await follower.#untilWaiting();
    return follower;
  }

  get records(): readonly T[] {
    return this.batches.flatMap(({ records }) => records);
  }

  /** Runs `count` polls, one second apart. */
  async poll(count = 1): Promise<void> {
    for (let done = 0; done < count; done++) {
      this.#isWaiting = false;
      await this.#clock.advance(1_000);
      await this.#untilWaiting();
    }
  }

  async #collect(iterator: AsyncIterator<Batch<T>>): Promise<void> {
    try {
      for (let next = await iterator.next(); !next.done; next = await iterator.next()) {
        this.batches.push(next.value);
      }
    } catch (error) {
      this.#failure = { error };
    }
  }

  async #untilWaiting(): Promise<void> {
    while (!this.#isWaiting && !this.#failure) await setImmediate();
    if (this.#failure) throw this.#failure.error;
  }
}
