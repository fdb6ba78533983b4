/**
 * The snapshot that a leader sends to a follower that the log can no longer bring up to date. It is
 * a sequence of packed values, each after its 4-byte length: the state, then blocks of messages,
 * then `null`.
 */
import { ChunkSource } from "@quorate/replication/internal";
import type { Clock } from "@quorate/runtime";
import type { PartitionKey, QueueState } from "../core/state.ts";
import { asBuffer, captureForPacking, pack, unpack, unpackInSteps } from "../packing.ts";
import { QueueError } from "../queue-error.ts";
import { FORMAT, requireFormat } from "./checkpoint-file.ts";
import { PartitionLog } from "./partition-log.ts";
import { type Batch, inBlocks, lengthOf, type SegmentFiles } from "./segments.ts";

interface Head {
  readonly format: number;
  readonly state: QueueState;
}

type Part = { readonly key: PartitionKey; readonly blocks: (readonly Batch[])[] } | null;

const PART_BYTES = 4 * 1_024 * 1_024;

/** Captures the state immediately. No segment may be removed while the chunks are read. */
export function writeSnapshot(
  state: QueueState,
  logs: ReadonlyMap<PartitionKey, PartitionLog>,
  clock: Clock,
): AsyncIterable<Uint8Array> {
  const packHead = captureForPacking({ format: FORMAT, state } satisfies Head);
  const views = [...logs].flatMap(([key, log]) => {
    const partition = state.partitions.get(key);
    return partition ? [{ key, log: log.copy(), start: partition.start }] : [];
  });
  async function* chunks(): AsyncGenerator<Uint8Array> {
    const head = await packHead(clock);
    yield lengthPrefix(head);
    yield* head.chunks();
    for (const { key, log, start } of views) {
      const blocks: (readonly Batch[])[] = [];
      let length = 0;
      for await (const batches of log.read(start, Infinity)) {
        blocks.push(...inBlocks(batches));
        length += lengthOf(batches);
        if (length < PART_BYTES) continue;
        yield* framed(pack({ key, blocks: blocks.splice(0) } satisfies Part));
        length = 0;
      }
      if (blocks.length > 0) yield* framed(pack({ key, blocks } satisfies Part));
    }
    yield* framed(pack(null));
  }
  return chunks();
}

/** Writes a snapshot's messages to new segments. @throws {QueueError} `damaged`. */
export async function readSnapshot(
  chunks: AsyncIterable<Uint8Array>,
  files: SegmentFiles,
  { segmentBytes, clock }: { readonly segmentBytes: number; readonly clock: Clock },
): Promise<{ readonly state: QueueState; readonly logs: Map<PartitionKey, PartitionLog> }> {
  const source = new ChunkSource(chunks);
  const next = async (): Promise<Uint8Array> =>
    source.take(asBuffer(await source.take(4)).readUInt32BE());
  const { format, state } = (await unpackInSteps(await next(), clock)) as Head;
  requireFormat("the leader's snapshot", format);
  const logs = new Map([...state.partitions.keys()].map((key) => [key, new PartitionLog(files)]));
  for (let part; (part = unpack(await next()) as Part);) {
    const log = logs.get(part.key);
    if (!log) throw new QueueError("damaged", "the leader's snapshot has an unknown partition");
    await log.write(part.blocks, { start: 0, segmentBytes });
  }
  // The source verifies its checksum at its end.
  for await (const _ of source.rest());
  return { state, logs };
}

function framed(bytes: Buffer): Buffer[] {
  return [lengthPrefix(bytes), bytes];
}

function lengthPrefix({ length }: { readonly length: number }): Buffer {
  const prefix = Buffer.alloc(4);
  prefix.writeUInt32BE(length);
  return prefix;
}
