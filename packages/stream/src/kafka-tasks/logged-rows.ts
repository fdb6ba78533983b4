import { type Change, isUnkeyed, lastOwn, rowsByOperator } from "../core/state/changelog.ts";
import type { RowLog, StateCodec, StoredLayer } from "../core/state/layer.ts";
import { v8Codec } from "../checkpoint/v8-codec.ts";
import type { KafkaClient } from "../connectors/kafka/kafka-client.ts";
import { allChangesFrom, type ChangelogRange, changelogRange, changesFrom } from "./changelog.ts";
import { type ChunkCounts, EntryAssembler } from "./entry-chunks.ts";

/** Offsets at the end of a changelog to search for the last commit. Each retry quadruples it. */
const TAIL_OFFSETS = 64;
/**
 * Maximum age of a position from which a state file can catch up. An older file could miss
 * deletions, because brokers remove tombstones after 24 hours by their own clock
 * (`delete.retention.ms`).
 */
const MAX_AGE_MS = 12 * 3_600_000;
const NOTHING = new Uint8Array(0);

/** How far a state file has applied the changelog. The topic ID detects a recreated topic. */
interface Position {
  readonly topicId: string;
  readonly offset: number;
  readonly atMs: number;
  /** The chunks that the changelog had, which a reader that starts here does not see. */
  readonly chunkCounts?: readonly (readonly [string, number])[];
}

/** The changed rows in one fetch response, by operator. */
type Batch = ReadonlyMap<string, Uint8Array>;

export interface LoggedRowsOptions {
  readonly client: KafkaClient;
  readonly range: ChangelogRange;
  readonly topicId: string;
  readonly codec: StateCodec;
  readonly nowMs: number;
  /** Receives the chunks that the changelog has. */
  readonly chunkCounts?: ChunkCounts;
}

export function positionText(position: Position): string {
  return JSON.stringify(position);
}

/** Returns each operator's unkeyed state at a task's last commit. Empty if there is none. */
export async function lastCommit(
  client: KafkaClient,
  changelog: string,
  partition: number,
): Promise<ReadonlyMap<string, Uint8Array>> {
  return lastCommitIn(client, await changelogRange(client, changelog, partition), v8Codec);
}

async function lastCommitIn(
  client: KafkaClient,
  range: ChangelogRange,
  codec: StateCodec,
  chunkCounts?: ChunkCounts,
): Promise<ReadonlyMap<string, Uint8Array>> {
  const { beginOffset, endOffset } = range;
  for (let back = TAIL_OFFSETS; ; back *= 4) {
    const fromOffset = Math.max(beginOffset, endOffset - back);
    const changes: Change[] = [];
    const assembler = new EntryAssembler(chunkCounts);
    for await (const some of changesFrom(client, range, fromOffset, assembler)) {
      for (const change of some) if (isUnkeyed(change)) changes.push(change);
    }
    if (fromOffset === beginOffset) assembler.checkComplete();
    const own = lastOwn(changes, codec);
    if (own || fromOffset === beginOffset) return own ?? new Map();
  }
}

/**
 * Replays a changelog to operators that store their rows on disk. The changelog is read once, from
 * the position of the operator that is furthest behind. All operators consume a batch before any
 * requests the next, so only one batch is in memory.
 */
export class LoggedRows {
  readonly #options: LoggedRowsOptions;
  readonly #chunkCounts: ChunkCounts;
  /** The lowest offset that an operator needs. Each one's `follows` lowers it before any read. */
  #fromOffset: number;
  #batches: AsyncGenerator<Batch, undefined> | undefined;
  /** Number of batches requested so far. */
  #requested = 0;
  #batch: Promise<IteratorResult<Batch>> | undefined;

  constructor(options: LoggedRowsOptions) {
    this.#options = options;
    this.#chunkCounts = options.chunkCounts ?? new Map();
    this.#fromOffset = options.range.endOffset;
  }

  /** Returns the last commit as a layer whose rows are read lazily. Empty if there is none. */
  async layers(): Promise<readonly StoredLayer[]> {
    const { client, range, codec } = this.#options;
    const commit = await lastCommitIn(client, range, codec, this.#chunkCounts);
    const operators = [...commit].map(([id, bytes]) => {
      return [id, { groups: new Map(), own: [bytes], log: this.#rowLog(id) }] as const;
    });
    return operators.length === 0 ? [] : [{ id: 1, operators: new Map(operators) }];
  }

  #rowLog(operator: string): RowLog {
    const { range, topicId, nowMs } = this.#options;
    const counts = this.#chunkCounts;
    let taken = 0;
    let isAtEnd = false;
    return {
      get position() {
        return positionText({
          topicId,
          offset: range.endOffset,
          atMs: nowMs,
          chunkCounts: [...counts],
        });
      },
      follows: (position) => {
        const { offset, chunkCounts = [] } = this.#usable(position) ?? {};
        for (const [key, count] of chunkCounts)
          counts.set(key, Math.max(count, counts.get(key) ?? 0));
        this.#fromOffset = Math.min(this.#fromOffset, offset ?? range.beginOffset);
        return offset !== undefined;
      },
      get isAtEnd() {
        return isAtEnd;
      },
      read: async () => {
        const { done, value } = await this.#read(taken++);
        isAtEnd = done === true;
        return (done ? undefined : value.get(operator)) ?? NOTHING;
      },
    };
  }

  /** Returns undefined if a file at this position must be rebuilt from the start. */
  #usable(position: string | undefined): Position | undefined {
    if (position === undefined) return undefined;
    const { range, topicId, nowMs } = this.#options;
    const parsed = JSON.parse(position) as Position;
    const { topicId: fileTopicId, offset, atMs } = parsed;
    const isOld =
      nowMs - atMs > MAX_AGE_MS || offset < range.beginOffset || offset > range.endOffset;
    return fileTopicId === topicId && !isOld ? parsed : undefined;
  }

  /** Returns the batch with this number, which must be the current or the next one. */
  #read(number: number): Promise<IteratorResult<Batch>> {
    this.#batches ??= this.#readBatches();
    if (number === this.#requested) {
      this.#requested++;
      this.#batch = this.#batches.next();
    }
    return this.#batch as Promise<IteratorResult<Batch>>;
  }

  async *#readBatches(): AsyncGenerator<Batch, undefined> {
    const { client, range, codec } = this.#options;
    for await (const changes of allChangesFrom(
      client,
      range,
      this.#fromOffset,
      this.#chunkCounts,
    )) {
      yield rowsByOperator(changes, codec);
    }
  }
}
