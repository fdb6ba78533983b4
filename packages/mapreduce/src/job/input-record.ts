import type { RecordLocation } from "../mapreduce-error.ts";

/**
 * One input record: a range of bytes that is decoded on demand. A task reuses the same object for
 * all its records, so retain decoded values and never the object itself.
 */
export interface InputRecord {
  /** The buffer that holds the record from `start` up to `end` (exclusive). Do not modify it. */
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** The record's file and byte offset. */
  readonly place: RecordLocation;
  /**
   * Decodes the record as a string.
   *
   * @throws {MapReduceError} `bad-record` if the bytes are invalid in the input's encoding.
   */
  text(): string;
  /**
   * Parses the record as JSON.
   *
   * @throws {MapReduceError} `bad-record` if the JSON is malformed, is nested more than 500
   *   levels deep, or contains an integer that a number cannot hold exactly and the input does not
   *   set `largeIntegers`.
   */
  json(): unknown;
  /**
   * Parses the record as a CSV row and returns all its fields. Unlike `field`, it does not compare
   * their count with the header.
   *
   * @throws {MapReduceError} `bad-record` if the quoting is malformed.
   */
  csv(): readonly string[];
  /**
   * Returns a CSV column or a JSON property as a string. Column names match regardless of case,
   * surrounding spaces and how words are joined. JSON integers keep all their digits.
   *
   * @throws {MapReduceError} `invalid-input` if the column does not exist. `bad-record` if the
   *   record is malformed, has too few or too many fields, or the property is missing or `null`.
   */
  field(name: string): string;
  /**
   * Returns a CSV column or a JSON property as a number. Strings are parsed according to the
   * input's `decimal` and `thousands` options.
   *
   * @throws {MapReduceError} The same errors as `field`, and `bad-record` if the value is not a
   *   number or is an integer that a number cannot hold exactly.
   */
  number(name: string): number;
}
