import { crc32c } from "@quorate/runtime/crc32c/internal";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { describeValue, is, type OptionRules } from "@quorate/runtime/options/internal";
import { randomId } from "../broker.ts";
import {
  defaultDeadLetterTopic,
  nextUnresolved,
  type OffsetRange,
  type Resolution,
} from "../core/dead-letters.ts";
import type { TopicInfo } from "../core/queries.ts";
import { encodeBatch, type StoredRecord } from "../core/record-batch.ts";
import { keyOf } from "../core/state.ts";
import { requireName } from "../core/topics.ts";
import { hasCode, QueueError, validate } from "../queue-error.ts";
import { readPage } from "./claim.ts";
import {
  type DeadLetter,
  decodeLetter,
  failureOf,
  retryRecordOf,
  type StoredLetter,
} from "./dead-letter-records.ts";
import type { LeaderLink } from "./leader-link.ts";
import type { Codec } from "./messages.ts";
import { PUBLISH } from "./tracing.ts";

/** Options for `Topic.deadLetters`. */
export interface DeadLetterOptions {
  /** The topic that workers name in `deadLetters`. @default the topic's name plus `.dead` */
  readonly topic?: string;
  /** Restricts all calls to the jobs that failed in this group. @default all groups */
  readonly group?: string;
}

/** Options for `DeadLetters.retry`. */
export interface RetryOptions {
  /** The group that runs the jobs, as after a rename. @default the group in which each failed */
  readonly toGroup?: string | undefined;
}

/** The ID of a dead letter, several IDs, or `"all"` for the letters that exist at the call. */
export type DeadLetterSelection = string | readonly string[];

/** The result of retrying or discarding dead letters. */
export interface DeadLetterResult {
  /** Number of letters that this call retried or discarded. */
  readonly resolved: number;
  /** The given IDs that were not found or were already resolved. Empty for `"all"`. */
  readonly skipped: readonly string[];
}

const OPTION_RULES: OptionRules<DeadLetterOptions> = {
  topic: is.string,
  group: is.nonEmptyString,
};
const RETRY_RULES: OptionRules<RetryOptions> = { toGroup: is.nonEmptyString };
const SELECTION = is.either(is.string, is.arrayOf(is.string));
/** `PARTITION-OFFSET-CHECKSUM`. */
const ID = /^(\d{1,5})-(\d{1,15})-[\da-f]{8}$/;
/** Limits of one command. A single larger letter gets a command of its own. */
const MAX_LETTERS_PER_COMMAND = 500;
const MAX_BYTES_PER_COMMAND = 512 * 1_024;

/** The jobs of one topic that have used all their attempts and were not retried or discarded. */
export class DeadLetters<T> {
  readonly #link: LeaderLink;
  readonly #origin: string;
  readonly #codec: Codec<T>;
  readonly #topic: string;
  readonly #group: string | undefined;

  /** @internal */
  constructor(link: LeaderLink, origin: string, codec: Codec<T>, options?: DeadLetterOptions) {
    const given = validate.options("deadLetters", options, OPTION_RULES);
    const { topic = defaultDeadLetterTopic(origin), group } = given;
    requireName(topic);
    if (topic === origin) {
      const message = `topic must name the dead-letter topic, not "${origin}" itself`;
      throw new QueueError("invalid-option", message);
    }
    this.#link = link;
    this.#origin = origin;
    this.#codec = codec;
    this.#topic = topic;
    this.#group = group;
  }

  /**
   * Yields the letters that exist when the loop starts, oldest first within each partition of the
   * dead-letter topic. A value that the codec cannot decode is reported in `decodeError`.
   *
   * @throws {QueueError} `unknown-topic` if neither topic exists; `unavailable`.
   */
  async *list(): AsyncGenerator<DeadLetter<T>, void> {
    const dead = await this.#describe();
    if (!dead) return;
    for await (const letter of this.#read(dead)) yield decodeLetter(letter, this.#codec);
  }

  /**
   * Publishes each letter's job to its original partition again, without delay and with fresh
   * attempts. Only the group in which it failed runs it, or `toGroup`. A letter is retried and
   * leaves the list atomically and at most once, so the call can be repeated after any error.
   *
   * @throws {QueueError} `invalid-option`, also if the topic is compacted; `unknown-topic`;
   * `unknown-group` if that group was deleted or has never had a worker for the topic, in which
   * case the letter stays; `too-many`; `unavailable`; `unknown`.
   * Some letters may have been retried before an error.
   */
  async retry(selection: DeadLetterSelection, options?: RetryOptions): Promise<DeadLetterResult> {
    const { toGroup } = validate.options("retry", options, RETRY_RULES);
    const ids = idsOf(selection);
    const origin = await this.#link.call("topic", { name: this.#origin });
    if (origin.retention.byKey) {
      throw new QueueError(
        "invalid-option",
        `"${origin.name}" is compacted, so a retry could replace a newer value of its key; publish the current value instead`,
      );
    }
    return this.#resolve(ids, (letter) => ({
      offset: letter.record.offset,
      retry: {
        // A recreated topic may have fewer partitions.
        key: keyOf(origin.id, letter.origin.partition % origin.partitions),
        batch: encodeBatch([retryRecordOf(letter, toGroup ?? letter.group)]),
        group: toGroup ?? letter.group,
      },
    }));
  }

  /**
   * Removes letters from the list. Their messages stay in the dead-letter topic until its retention
   * removes them.
   *
   * @throws {QueueError} Same as `retry`.
   */
  async discard(selection: DeadLetterSelection): Promise<DeadLetterResult> {
    return this.#resolve(idsOf(selection), ({ record }) => ({ offset: record.offset }));
  }

  /** Returns `undefined` if no job has been dead-lettered yet, which is when the topic is created. */
  async #describe(): Promise<TopicInfo | undefined> {
    try {
      return await this.#link.call("topic", { name: this.#topic });
    } catch (error) {
      if (!hasCode(error, "unknown-topic")) throw error;
      // Throws for a misspelled name, which should not look like an empty list.
      await this.#link.call("topic", { name: this.#origin });
      return undefined;
    }
  }

  async #resolve(
    ids: ReadonlySet<string> | undefined,
    resolutionOf: (letter: StoredLetter) => Resolution,
  ): Promise<DeadLetterResult> {
    const skipped = new Set(ids);
    const dead = await this.#describe();
    if (!dead) return { resolved: 0, skipped: [...skipped] };
    let resolved = 0;
    try {
      for await (const { partition, letters } of inCommands(this.#read(dead, ids))) {
        const offsets = await this.#send(keyOf(dead.id, partition), letters.map(resolutionOf));
        resolved += offsets.length;
        const done = new Set(offsets);
        for (const { id, record } of letters) if (done.has(record.offset)) skipped.delete(id);
      }
    } catch (cause) {
      if (resolved === 0 || !(cause instanceof QueueError)) throw cause;
      // These two codes would claim that the call had no effect.
      const code = hasCode(cause, "unavailable", "closed") ? "unknown" : cause.code;
      const message = `stopped after resolving ${resolved} dead letters: ${cause.message}`;
      throw markMaybeApplied(new QueueError(code, message, { cause }));
    }
    return { resolved, skipped: [...skipped] };
  }

  /** A retried job keeps its headers, so it stays linked to the trace of its first publisher. */
  #send(key: string, letters: readonly Resolution[]): Promise<readonly number[]> {
    const request = randomId(this.#link.options.random);
    const send = (): Promise<readonly number[]> =>
      this.#link.call("resolveDeadLetters", { request, key, letters });
    if (!letters[0]?.retry) return send();
    return PUBLISH.trace({ topic: this.#origin, key: undefined, count: letters.length }, send);
  }

  /** Yields the unresolved letters of this topic and group: all of them, or those with these IDs. */
  async *#read(dead: TopicInfo, ids?: ReadonlySet<string>): AsyncGenerator<StoredLetter> {
    const wanted = ids && rangesOf(ids);
    for (const [partition, { start, end }] of dead.offsets.entries()) {
      const ranges: readonly OffsetRange[] = wanted
        ? (wanted.get(partition) ?? [])
        : [[start, end]];
      if (start === end || ranges.length === 0) continue;
      for await (const record of this.#unresolved(keyOf(dead.id, partition), ranges, end)) {
        const failure = failureOf(record);
        if (failure?.origin.topic !== this.#origin) continue;
        if (this.#group !== undefined && failure.group !== this.#group) continue;
        const id = idOf(partition, record);
        if (!ids || ids.has(id)) yield { ...failure, id, partition, record };
      }
    }
  }

  /** Yields, in order, the unresolved records before `end` in the pages that cover the ranges. */
  async *#unresolved(
    key: string,
    ranges: readonly OffsetRange[],
    end: number,
  ): AsyncGenerator<StoredRecord> {
    const resolved = await this.#link.call("resolvedDeadLetters", { key });
    let offset = 0;
    for (const [first, rangeEnd] of ranges) {
      offset = nextUnresolved(resolved, Math.max(offset, first));
      while (offset < Math.min(rangeEnd, end)) {
        const page = await readPage(this.#link, { key, offset }, {});
        yield* page.records.filter(
          (record) =>
            record.offset < end && nextUnresolved(resolved, record.offset) === record.offset,
        );
        offset = nextUnresolved(resolved, Math.max(page.start, page.next));
      }
    }
  }
}

/** With the checksum, a mistyped ID or one from a deleted topic does not select another letter. */
function idOf(partition: number, { offset, bytes }: StoredRecord): string {
  return `${partition}-${offset}-${crc32c(bytes).toString(16).padStart(8, "0")}`;
}

/** Validates a selection. Returns `undefined` for `"all"`. */
function idsOf(selection: DeadLetterSelection): ReadonlySet<string> | undefined {
  if (selection === "all") return undefined;
  const expected = 'an ID from list(), an array of such IDs, or "all"';
  validate.argument("the selection of dead letters", selection, { ...SELECTION, expected });
  const ids = new Set(typeof selection === "string" ? [selection] : selection);
  for (const id of ids) {
    if (typeof id === "string" && ID.test(id)) continue;
    const message = `a dead letter's ID looks like "0-17-9f3a1c2e", not ${describeValue(id)}`;
    throw new QueueError("invalid-option", message);
  }
  return ids;
}

/** Returns the offsets in valid IDs as sorted ranges of length 1, by partition. */
function rangesOf(ids: ReadonlySet<string>): Map<number, OffsetRange[]> {
  const byPartition = new Map<number, OffsetRange[]>();
  for (const id of ids) {
    const [partition = 0, offset = 0] = id.split("-", 2).map(Number);
    byPartition.getOrInsert(partition, []).push([offset, offset + 1]);
  }
  for (const ranges of byPartition.values()) ranges.sort((a, b) => a[0] - b[0]);
  return byPartition;
}

/** Groups consecutive letters of one partition, up to the limits of a command. */
async function* inCommands(
  source: AsyncIterable<StoredLetter>,
): AsyncGenerator<{ readonly partition: number; readonly letters: readonly StoredLetter[] }> {
  let letters: StoredLetter[] = [];
  let partition = 0;
  let bytes = 0;
  for await (const letter of source) {
    const size = letter.record.bytes.length;
    const fits = letters.length < MAX_LETTERS_PER_COMMAND && bytes + size <= MAX_BYTES_PER_COMMAND;
    if (letters.length > 0 && (!fits || letter.partition !== partition)) {
      yield { partition, letters };
      letters = [];
      bytes = 0;
    }
    letters.push(letter);
    partition = letter.partition;
    bytes += size;
  }
  if (letters.length > 0) yield { partition, letters };
}
