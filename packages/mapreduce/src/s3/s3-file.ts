import { chunkSource } from "@quorate/records/internal";
import { sharedSignal } from "@quorate/runtime/internal";
import type { ClosableFile } from "../disk/opened-file.ts";
import { blockingRead } from "./blocking-read.ts";
import { bucketNamed, type S3Path } from "./buckets.ts";
import type { ObjectVersion } from "./object-version.ts";
import { readRange, streamRange } from "./read-range.ts";

/** Every split reads the start of its file to detect the format, and most stop within this size. */
const HEAD_BYTES = 128 * 1_024;
/** Parquet reads its footer from the end, in several steps. */
const TAIL_BYTES = 64 * 1_024;
/**
 * The number of prefetched ranges to cache. A split of text needs two at the same time: the file's
 * head, and the bytes around its own first record.
 */
const MAX_BLOCKS = 2;

interface Block {
  readonly start: number;
  readonly bytes: Uint8Array;
}

/** Opens one version of an object. A read that `prefetch` has not prepared blocks the thread. */
export function s3File(
  path: S3Path,
  { bytes: size, etag }: ObjectVersion,
  signal: AbortSignal | undefined,
): ClosableFile {
  const closing = new AbortController();
  const abort = (): void => closing.abort();
  const bucket = bucketNamed(path.bucket, closing.signal);
  const caller = signal && sharedSignal(signal);
  if (caller?.aborted) abort();
  caller?.addEventListener("abort", abort);
  /** The prefetched ranges, newest first. */
  let blocks: readonly Block[] = [];
  /** Returns the prefetched bytes from `start` on, up to `end` at most. */
  const cached = (start: number, end: number): Uint8Array => {
    const block = blocks.find(
      (each) => each.start <= start && start < each.start + each.bytes.length,
    );
    return block?.bytes.subarray(start - block.start, end - block.start) ?? new Uint8Array();
  };
  const prefetch = async (from: number, to: number): Promise<void> => {
    const tail = Math.max(0, size - TAIL_BYTES);
    // A range that starts in the tail loads the whole tail, which then serves the next footer
    // reads.
    const [start, end] = from >= tail ? [tail, size] : [from, Math.min(to, size)];
    if (cached(start, end).length === end - start) return;
    const bytes = await readRange(bucket, path.key, { etag, start, end });
    blocks = [{ start, bytes }, ...blocks].slice(0, MAX_BLOCKS);
  };
  async function* chunks(start: number, end: number): AsyncGenerator<Uint8Array> {
    if (start === 0) await prefetch(0, HEAD_BYTES);
    const first = cached(start, end);
    yield first;
    yield* streamRange(bucket, path.key, { etag, start: start + first.length, end });
  }
  const close = (): void => {
    caller?.removeEventListener("abort", abort);
    abort();
  };
  return {
    size,
    prefetch,
    from: (start, end = size) => chunkSource(chunks(start, end)),
    read(into, start) {
      const end = Math.min(size, start + into.length);
      if (end <= start) return 0;
      const bytes = cached(start, end);
      into.set(bytes.length === end - start ? bytes : blockingRead(path, { etag, start, end }));
      return end - start;
    },
    close,
    [Symbol.dispose]: close,
  };
}
