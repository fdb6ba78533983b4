import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { uint } from "../codec/numbers.ts";
import { utf8 } from "../codec/text.ts";
import type { Input } from "../input/input.ts";
import { INPUT, OUTPUT, SYNC_FUNCTION } from "../job/check-job.ts";
import { defineJob, sortBy } from "../job/define-job.ts";
import { eachWord } from "../job/each-word.ts";
import type { Job } from "../job/job.ts";
import { validate } from "../mapreduce-error.ts";
import type { Output } from "../output/output.ts";
import { jsonLinesFiles, textFiles } from "../output/text-files.ts";
import { sum } from "../job/folds.ts";
import type { InputRecord } from "../job/input-record.ts";

export interface WordCountOptions {
  readonly input: Input;
  /**
   * Receives one string per word: the word, a tab and the count.
   *
   * @default textFiles()
   */
  readonly output?: Output<string>;
}

/**
 * Counts the occurrences of each whitespace-separated word (section 2.1 of the MapReduce paper).
 * Words are counted as bytes, and are decoded only for the output.
 */
export function wordCount(options: WordCountOptions): Job {
  const rules = { input: INPUT, output: OUTPUT };
  const { input, output = textFiles() } = validate.options("wordCount", options, rules);
  return defineJob<string, number, string>({
    name: "word count",
    input,
    key: utf8,
    value: uint,
    map: eachWord(1),
    combine: sum,
    reduce: (word, counts, write) => {
      let total = 0;
      for (const count of counts) total += count;
      write(`${word}\t${total}`);
    },
    output,
  });
}

export interface Posting {
  readonly word: string;
  /** The documents that contain the word, sorted and without duplicates. */
  readonly documents: readonly string[];
}

export interface InvertedIndexOptions {
  readonly input: Input;
  /**
   * Returns the name of the document that a record belongs to.
   *
   * @default the record's file path
   */
  readonly document?: (record: InputRecord) => string;
  /**
   * Splits a record into words.
   *
   * @default lowercased runs of letters, digits and combining marks
   */
  readonly words?: (text: string) => Iterable<string>;
  /** @default jsonLinesFiles() */
  readonly output?: Output<Posting>;
}

const INDEX_RULES: OptionRules<InvertedIndexOptions> = {
  input: INPUT,
  document: SYNC_FUNCTION,
  // A generator is a valid way to return the words.
  words: is.function,
  output: OUTPUT,
};

/**
 * Lists the documents that contain each word (section 2.3 of the MapReduce paper). Reduce receives
 * a word's documents sorted, so duplicates are adjacent. One word's list must fit in memory.
 */
export function invertedIndex(options: InvertedIndexOptions): Job {
  const {
    input,
    document = (record: InputRecord) => record.place.file,
    words = wordsOf,
    output = jsonLinesFiles(),
  } = validate.options("invertedIndex", options, INDEX_RULES);
  return defineJob<string, string, Posting>({
    name: "inverted index",
    input,
    key: utf8,
    value: utf8,
    map: (record, pairs) => {
      const name = document(record);
      for (const word of new Set(words(record.text()))) pairs.emit(word, name);
    },
    sort: sortBy((name) => name, utf8),
    reduce: (word, names, write) => {
      const documents: string[] = [];
      for (const name of names) if (name !== documents.at(-1)) documents.push(name);
      write({ word, documents });
    },
    output,
  });
}

function wordsOf(text: string): readonly string[] {
  return text.toLowerCase().match(/[\p{L}\p{N}\p{M}]+/gu) ?? [];
}
