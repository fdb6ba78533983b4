import { randomUUID } from "node:crypto";
import { tmpdir } from "node:os";
import { join as joinPath } from "node:path";
import { describeValue, is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { jsonText } from "../codec/json-text.ts";
import { uint } from "../codec/numbers.ts";
import { utf8, utf8Text } from "../codec/text.ts";
import { systemDisk } from "../disk/system-disk.ts";
import type { Input } from "../input/input.ts";
import { INPUT, OUTPUT, SYNC_FUNCTION } from "../job/check-job.ts";
import { defineJob, sortBy, type Source, type TaskContext } from "../job/define-job.ts";
import type { InputRecord } from "../job/input-record.ts";
import type { Job } from "../job/job.ts";
import { validate } from "../mapreduce-error.ts";
import { outputError } from "../output/output-error.ts";
import type { Output } from "../output/output.ts";
import { jsonLinesFiles } from "../output/text-files.ts";
import { GroupSpool } from "../sort/group-spool.ts";

/** One of the two inputs of a join. */
export interface JoinSide<T> {
  readonly input: Input;
  /** Returns the record's join key. `undefined` excludes the record from the result. */
  readonly key: (record: InputRecord) => string | undefined;
  /** Returns the data to output for the record. It must be serializable as JSON. */
  readonly value: (record: InputRecord) => T;
}

type JoinKind = "inner" | "left" | "right" | "outer";

/**
 * A pair of values with the same key. A side without a matching record is `null`, if a join of
 * this `Kind` outputs such records. Without `Kind`, it describes the records of any join.
 */
export interface Joined<L, R, Kind extends JoinKind = JoinKind> {
  readonly key: string;
  readonly left: L | (Kind extends "right" | "outer" ? null : never);
  readonly right: R | (Kind extends "left" | "outer" ? null : never);
}

export interface JoinOptions<L, R, Kind extends JoinKind = JoinKind> {
  /**
   * Preferably the side with fewer records per key. The values of one key are buffered in memory
   * up to about 2 MiB, and in a temporary file beyond that.
   */
  readonly left: JoinSide<L>;
  readonly right: JoinSide<R>;
  /**
   * Selects the unmatched records to output: none (`inner`), those of one side (`left`, `right`),
   * or those of both (`outer`).
   *
   * @default "inner"
   */
  readonly kind?: Kind;
  /** @default jsonLinesFiles() */
  readonly output?: Output<Joined<L, R, Kind>>;
}

const SIDE = required(
  is.options<JoinSide<unknown>>({
    input: INPUT,
    key: required(SYNC_FUNCTION),
    value: required(SYNC_FUNCTION),
  }),
);
const RULES: OptionRules<JoinOptions<unknown, unknown>> = {
  left: SIDE,
  right: SIDE,
  kind: is.oneOf("inner", "left", "right", "outer"),
  output: OUTPUT,
};

const LEFT = 0;
const RIGHT = 1;

/**
 * Pairs every left record with every right record that has the same key. This is a reduce-side
 * join: a secondary sort delivers a key's left values first, and the right values are streamed.
 */
export function join<L, R, Kind extends JoinKind = "inner">(options: JoinOptions<L, R, Kind>): Job;
/** Accepts any `kind` if only `L` and `R` are given as type arguments. */
export function join<L, R>(options: JoinOptions<L, R>): Job;
export function join<L, R>(options: JoinOptions<L, R>): Job {
  validate.options("join", options, RULES);
  const { left, right, kind = "inner", output = jsonLinesFiles() } = options;
  const keepsLeft = kind === "left" || kind === "outer";
  const keepsRight = kind === "right" || kind === "outer";
  // A value is the JSON text of `[side, value]`. Reduce parses it, so that it knows the size.
  return defineJob<string, string, Joined<L, R>>({
    name: "join",
    input: [source(left, LEFT), source(right, RIGHT)],
    key: utf8,
    value: utf8,
    sort: sortBy(sideOf, uint),
    reduce: (key, values, write, { scratch }) => {
      const lefts = new LeftValues<L>(key, scratch);
      try {
        let hasRight = false;
        for (const tagged of values) {
          if (sideOf(tagged) === LEFT) {
            lefts.add(tagged);
            continue;
          }
          hasRight = true;
          const value = valueOf(tagged) as R;
          for (const leftValue of lefts.all()) write({ key, left: leftValue, right: value });
          if (lefts.isEmpty && keepsRight) write({ key, left: null, right: value });
        }
        if (hasRight || !keepsLeft) return;
        for (const leftValue of lefts.all()) write({ key, left: leftValue, right: null });
      } finally {
        lefts.close();
      }
    },
    output,
  });
}

function source<T>({ input, key, value }: JoinSide<T>, side: number): Source<string, string> {
  return {
    input,
    map: (record, pairs) => {
      const joinKey = key(record);
      if (joinKey === undefined) return;
      pairs.emit(joinKey, jsonText([side, value(record)], "bad-record")!);
    },
  };
}

/** Reads the side from the JSON text `[0,…]` or `[1,…]` without parsing it. */
function sideOf(tagged: string): number {
  return tagged[1] === "0" ? LEFT : RIGHT;
}

function valueOf(tagged: string): unknown {
  return (JSON.parse(tagged) as readonly unknown[])[1];
}

/** Limit for the parsed left values of one key, measured as JSON. Also the size of disk writes. */
const MAX_BUFFERED_BYTES = 2 * 1_024 * 1_024;
/** Added to the size of each value, so that tiny values also reach the limit. */
const VALUE_OVERHEAD_BYTES = 16;

/** The left values of one key. Values beyond the memory limit go to a temporary file. */
class LeftValues<L> {
  readonly #key: string;
  readonly #scratch: TaskContext<unknown>["scratch"];
  readonly #buffered: L[] = [];
  #bufferedBytes = 0;
  #spool: GroupSpool | undefined;

  constructor(key: string, scratch: TaskContext<unknown>["scratch"]) {
    this.#key = key;
    this.#scratch = scratch;
  }

  get isEmpty(): boolean {
    return this.#buffered.length === 0;
  }

  add(tagged: string): void {
    if (this.#bufferedBytes < MAX_BUFFERED_BYTES) {
      this.#buffered.push(valueOf(tagged) as L);
      this.#bufferedBytes += tagged.length + VALUE_OVERHEAD_BYTES;
      return;
    }
    const spool = (this.#spool ??= this.#createSpool());
    const bytes = Buffer.from(tagged);
    try {
      spool.add(bytes, 0, bytes.length);
    } catch (error) {
      throw outputError(
        `cannot spill the left values of join key ${describeValue(this.#key)}`,
        error,
      );
    }
  }

  /** Returns the values in the order in which they were added. Can be called repeatedly. */
  all(): Iterable<L> {
    return this.#spool ? this.#withSpilled(this.#spool) : this.#buffered;
  }

  close(): void {
    this.#spool?.close();
  }

  #createSpool(): GroupSpool {
    const { disk, directory } = this.#scratch ?? { disk: systemDisk, directory: tmpdir() };
    return new GroupSpool(
      disk,
      joinPath(directory, `quorate-join-${randomUUID()}`),
      MAX_BUFFERED_BYTES,
    );
  }

  *#withSpilled(spool: GroupSpool): Iterable<L> {
    yield* this.#buffered;
    for (const bytes of spool.values()) yield valueOf(utf8Text(bytes, 0, bytes.length)) as L;
  }
}
