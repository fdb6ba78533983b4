import { type Change, isUnkeyed, lastOwn, rowsByOperator } from "../../../core/state/changelog.ts";
import type { RowLog, StateCodec, StoredLayer } from "../../../core/state/layer.ts";
import { v8Codec } from "../../../v8-codec.ts";
import type { KafkaClient } from "../kafka-client.ts";
import { type ChangelogRange, changelogRange, changesFrom } from "./changelog.ts";

/** Offsets at the end of a changelog to search for the last commit. Each retry quadruples it. */
const TAIL_OFFSETS = 64;
/**
 * Maximum age of a position from which a file can catch up. An older file could miss deletions,
 * because brokers remove tombstones after 24 hours by their own clock (`delete.retention.ms`).
 */
const MAX_AGE_MS = 12 * 3_600_000;
const NOTHING = new Uint8Array(0);

/** How far a state file has applied the changelog. The topic ID detects a recreated topic. */
interface Position {
  readonly topicId: string;
  readonly offset: number;
  readonly atMs: number;
}

/** The changed rows in one fetch response, by operator. */
type Chunk = ReadonlyMap<string, Uint8Array>;

export interface LoggedRowsOptions {
  readonly client: KafkaClient;
  readonly range: ChangelogRange;
  readonly topicId: string;
  readonly codec: StateCodec;
  readonly nowMs: number;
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
): Promise<ReadonlyMap<string, Uint8Array>> {
  const { beginOffset, endOffset } = range;
  for (let back = TAIL_OFFSETS; ; back *= 4) {
    const fromOffset = Math.max(beginOffset, endOffset - back);
    const changes: Change[] = [];
    for await (const some of changesFrom(client, range, fromOffset)) {
      for (const change of some) if (isUnkeyed(change)) changes.push(change);
    }
    const own = lastOwn(changes, codec);
    if (own || fromOffset === beginOffset) return own ?? new Map();
  }
}

/**
 * Replays a changelog to operators that store their rows on disk. The changelog is read once, from
 * the position of the operator that is furthest behind. All operators consume a chunk before any
 * requests the next, so only one chunk is in memory.
 */
export class LoggedRows {
  readonly #options: LoggedRowsOptions;
  #fromOffset: number;
  #chunks: AsyncGenerator<Chunk, undefined> | undefined;
  /** Number of chunks requested so far. */
  #requested = 0;
  #chunk: Promise<IteratorResult<Chunk>> | undefined;

  constructor(options: LoggedRowsOptions) {
    this.#options = options;
    this.#fromOffset = options.range.endOffset;
  }

  /** Returns the last commit as a layer whose rows are read lazily. Empty if there is none. */
  async layers(): Promise<readonly StoredLayer[]> {
    const { client, range, codec } = this.#options;
    const operators = [...(await lastCommitIn(client, range, codec))].map(([id, bytes]) => {
      return [id, { groups: new Map(), own: [bytes], log: this.#rowLog(id) }] as const;
    });
    return operators.length === 0 ? [] : [{ id: 1, operators: new Map(operators) }];
  }

  #rowLog(operator: string): RowLog {
    const { range, topicId, nowMs } = this.#options;
    let taken = 0;
    let isAtEnd = false;
    return {
      position: positionText({ topicId, offset: range.endOffset, atMs: nowMs }),
      follows: (position) => {
        const offset = this.#offsetOf(position);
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
  #offsetOf(position: string | undefined): number | undefined {
    if (position === undefined) return undefined;
    const { range, topicId, nowMs } = this.#options;
    const { topicId: fileTopicId, offset, atMs } = JSON.parse(position) as Position;
    const isOld =
      nowMs - atMs > MAX_AGE_MS || offset < range.beginOffset || offset > range.endOffset;
    return fileTopicId === topicId && !isOld ? offset : undefined;
  }

  /** Returns the chunk with this number, which must be the current or the next one. */
  #read(number: number): Promise<IteratorResult<Chunk>> {
    this.#chunks ??= this.#readChunks();
    if (number === this.#requested) {
      this.#requested++;
      this.#chunk = this.#chunks.next();
    }
    return this.#chunk as Promise<IteratorResult<Chunk>>;
  }

  async *#readChunks(): AsyncGenerator<Chunk, undefined> {
    const { client, range, codec } = this.#options;
    for await (const changes of changesFrom(client, range, this.#fromOffset)) {
      yield rowsByOperator(changes, codec);
    }
  }
}
