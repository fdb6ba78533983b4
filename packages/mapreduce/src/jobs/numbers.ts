import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { shown } from "../codec/codec.ts";
import { float64, uint } from "../codec/numbers.ts";
import { tuple } from "../codec/tuple.ts";
import { json, utf8 } from "../codec/text.ts";
import type { Input } from "../input/input.ts";
import { INPUT, OUTPUT, SYNC_FUNCTION } from "../job/check-job.ts";
import { defineJob } from "../job/define-job.ts";
import type { InputRecord } from "../job/input-record.ts";
import type { Job } from "../job/job.ts";
import type { Output } from "../output/output.ts";
import { jsonLinesFiles } from "../output/text-files.ts";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import { describeKey } from "../task/task-error.ts";

export interface Average {
  readonly key: string;
  readonly average: number;
  readonly count: number;
}

export interface AverageByKeyOptions {
  readonly input: Input;
  readonly key: (record: InputRecord) => string;
  /** Returns a finite number, or `undefined` to skip the record. Anything else is a bad record. */
  readonly value: (record: InputRecord) => number | undefined;
  /** @default jsonLinesFiles() */
  readonly output?: Output<Average>;
}

const AVERAGE_RULES: OptionRules<AverageByKeyOptions> = {
  input: INPUT,
  key: required(SYNC_FUNCTION),
  value: required(SYNC_FUNCTION),
  output: OUTPUT,
};

/**
 * Computes the average of a number for each key, by combining sums and counts. Floating-point sums
 * are rounded at each step, so their last digits depend on how the input was split. A sum that
 * overflows fails the job.
 */
export function averageByKey(options: AverageByKeyOptions): Job {
  validate.options("averageByKey", options, AVERAGE_RULES);
  const { input, key, value, output = jsonLinesFiles() } = options;
  return defineJob<string, readonly [sum: number, count: number], Average>({
    name: "average by key",
    input,
    key: utf8,
    value: tuple<readonly [number, number]>(float64, uint),
    map: (record, pairs) => {
      const number = value(record);
      if (number === undefined) return;
      checkNumber("value", number, record);
      pairs.emit(key(record), [number, 1]);
    },
    combine: (left, right) => [left[0] + right[0], left[1] + right[1]],
    reduce: (name, parts, write) => {
      let sum = 0;
      let count = 0;
      for (const [partSum, partCount] of parts) {
        sum += partSum;
        count += partCount;
      }
      if (!Number.isFinite(sum)) {
        const message = `the sum for key ${describeKey(name)} is too large for a number; scale the values down`;
        throw new MapReduceError("bad-record", message);
      }
      write({ key: name, average: sum / count, count });
    },
    output,
  });
}

export interface Ranked {
  readonly score: number;
  readonly text: string;
}

export interface TopKOptions {
  readonly input: Input;
  /** Number of records to select, from 1 to 10,000. Each task holds up to twice as many. */
  readonly k: number;
  /** Returns a finite number, or `undefined` to skip the record. Anything else is a bad record. */
  readonly score: (record: InputRecord) => number | undefined;
  /** @default jsonLinesFiles() */
  readonly output?: Output<Ranked>;
}

const TOP_K_RULES: OptionRules<TopKOptions> = {
  input: INPUT,
  k: required(is.integer({ min: 1, max: 10_000 })),
  score: required(SYNC_FUNCTION),
  output: OUTPUT,
};

/** The only key, so that one reduce call sees all candidates. */
const ALL = 0;

/**
 * Selects the `k` records with the highest scores, and writes them to one output part in descending
 * order. Ties are ordered by the record's text.
 */
export function topK(options: TopKOptions): Job {
  validate.options("topK", options, TOP_K_RULES);
  const { input, k, score, output = jsonLinesFiles() } = options;
  // Each map attempt, identified by its emitter, skips a record if it has already emitted `k`
  // better ones. A combiner would instead merge the whole list of `k` records for every record.
  const emitted = new WeakMap<object, Ranking>();
  return defineJob<number, readonly Ranked[], Ranked>({
    name: `top ${k}`,
    input,
    key: uint,
    value: json(),
    map: (record, pairs) => {
      const value = score(record);
      if (value === undefined) return;
      checkNumber("score", value, record);
      let ranking = emitted.get(pairs);
      if (!ranking) emitted.set(pairs, (ranking = new Ranking(k)));
      const candidate = { score: value, text: record.text() };
      if (!ranking.admits(candidate)) return;
      pairs.emit(ALL, [candidate]);
      ranking.add(candidate);
    },
    reduce: (_, lists, write) => {
      const ranking = new Ranking(k);
      for (const list of lists) {
        for (const candidate of list) if (ranking.admits(candidate)) ranking.add(candidate);
      }
      for (const ranked of ranking.best()) write(ranked);
    },
    output,
  });
}

/** Tracks the best `k` records. It sorts only after `k` additions, so each costs O(log k). */
class Ranking {
  readonly #k: number;
  readonly #candidates: Ranked[] = [];
  /** The record that ranked `k`th at the last sort. */
  #cutoff: Ranked | undefined;

  constructor(k: number) {
    this.#k = k;
  }

  /** Returns false if the record is known not to be among the best `k`. */
  admits(candidate: Ranked): boolean {
    return !this.#cutoff || !comesBefore(this.#cutoff, candidate);
  }

  add(candidate: Ranked): void {
    this.#candidates.push(candidate);
    if (this.#candidates.length === 2 * this.#k) this.#cutoff = this.best().at(-1);
  }

  best(): readonly Ranked[] {
    this.#candidates.sort((one, other) => (comesBefore(one, other) ? -1 : 1));
    this.#candidates.splice(this.#k);
    return this.#candidates;
  }
}

function comesBefore(one: Ranked, other: Ranked): boolean {
  return one.score === other.score ? one.text <= other.text : one.score > other.score;
}

/** Also rejects Infinity, which the JSON output cannot represent. */
function checkNumber(name: string, value: unknown, { place }: InputRecord): void {
  if (Number.isFinite(value)) return;
  const message = `the record's ${name} must be a finite number, not ${shown(value)}`;
  throw new MapReduceError("bad-record", message, { place });
}
