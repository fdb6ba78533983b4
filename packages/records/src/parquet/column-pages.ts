/** Reads the pages of a column chunk from the file, one at a time. */
import { crc32 } from "node:zlib";
import type { ColumnMetaData, DataReader, DecodedArray, Encoding, SchemaTree } from "hyparquet";
import { parquetHeader } from "hyparquet/src/column.js";
import { decompressPage } from "hyparquet/src/datapage.js";
import { readRleBitPackedHybrid } from "hyparquet/src/encoding.js";
import {
  type ColumnDecoder,
  convertValues,
  PARSERS,
  withoutLossyAnnotation,
} from "./convert-values.ts";
import { DECOMPRESSORS } from "./decompressors.ts";
import { type Numbers, numbers, pageValues, readerOf } from "./page-values.ts";

/** An estimate of the heap that a value needs, in addition to its stored bytes. */
export const VALUE_HEAP_BYTES = 64;
/** The first read of a page header, whose length is not stored. A longer header is read again. */
const HEADER_BYTES = 256;

/** A file's bytes. */
export interface PageSource {
  slice(start: number, end: number): ArrayBuffer;
  /** A page that is larger when uncompressed is rejected. */
  readonly maxPageBytes: number;
}

/** A data page. It has an entry for each value, null and empty list. */
export interface Page {
  readonly entries: number;
  /** The definition level of each entry. Empty if all entries must be values. */
  readonly definitions: Uint8Array;
  /** The repetition level of each entry, 0 at the start of a row. Empty if none can repeat. */
  readonly repetitions: Uint8Array;
  readonly hasNulls: boolean;
  /** Converts a range of the values. Nulls do not count. */
  readonly values: (start: number, end: number) => DecodedArray;
  /** Returns the stored length of a value. Undefined if creating a value copies no byte array. */
  readonly lengthOf: ((index: number) => number) | undefined;
}

interface Dictionary {
  readonly count: number;
  readonly pick: (indexes: Uint32Array) => DecodedArray;
  readonly lengths: Int32Array | undefined;
}

type PageHeader = ReturnType<typeof parquetHeader>;

export class ColumnPages {
  /** The definition level of an entry that is a value. */
  readonly maxDefinition: number;
  readonly #maxRepetition: number;
  readonly #source: PageSource;
  readonly #decoder: ColumnDecoder;
  readonly #dictionaryHeapBytes: number;
  readonly #end: number;
  #position: number;
  #dictionary: Dictionary | undefined;

  /**
   * @param schemaPath The nodes from the schema's root to the chunk's leaf.
   * @param dictionaryHeapBytes The values of a larger dictionary are converted on each use.
   */
  constructor(
    source: PageSource,
    chunk: ColumnMetaData,
    schemaPath: SchemaTree[],
    dictionaryHeapBytes: number,
  ) {
    const kinds = schemaPath.slice(1).map(({ element }) => element.repetition_type);
    this.maxDefinition = kinds.filter((kind) => kind !== "REQUIRED").length;
    this.#maxRepetition = kinds.filter((kind) => kind === "REPEATED").length;
    if (this.maxDefinition > 0xff) throw new Error("it is nested more than 255 levels deep");
    this.#source = source;
    this.#dictionaryHeapBytes = dictionaryHeapBytes;
    this.#position = Number(chunk.dictionary_page_offset || chunk.data_page_offset);
    this.#end = this.#position + Number(chunk.total_compressed_size);
    this.#decoder = {
      pathInSchema: chunk.path_in_schema,
      type: chunk.type,
      codec: chunk.codec,
      element: withoutLossyAnnotation(schemaPath.at(-1)!.element),
      schemaPath,
      parsers: PARSERS,
      utf8: false,
    };
  }

  /** Returns the next data page that has entries, or undefined after the last. */
  next(): Page | undefined {
    while (this.#position < this.#end - 1) {
      const header = this.#readHeader();
      const stored = this.#readBody(header);
      if (header.type === "DICTIONARY_PAGE") {
        this.#dictionary = this.#dictionaryOf(header, stored);
        continue;
      }
      const page = this.#dataPage(header, stored);
      if (page.entries > 0) return page;
    }
    return undefined;
  }

  #readHeader(): PageHeader {
    for (let length = HEADER_BYTES; ; length *= 16) {
      const end = Math.min(this.#end, this.#position + length);
      const reader = readerOf(new Uint8Array(this.#source.slice(this.#position, end)));
      try {
        const header = parquetHeader(reader);
        // A header that fills the slice may have been cut off without an error.
        if (reader.offset >= length && end < this.#end) continue;
        this.#position += reader.offset;
        return header;
      } catch (error) {
        if (end === this.#end || length >= this.#source.maxPageBytes) throw error;
      }
    }
  }

  #readBody(header: PageHeader): Uint8Array {
    const { compressed_page_size: storedBytes, uncompressed_page_size: bytes } = header;
    const { maxPageBytes } = this.#source;
    const start = this.#position;
    this.#position += storedBytes;
    if (!(storedBytes >= 0 && this.#position <= this.#end)) {
      throw new Error("a page header is corrupt");
    }
    if (bytes > maxPageBytes) {
      throw new Error(
        `a page has ${bytes} bytes, more than ${maxPageBytes}; raise maxRowGroupBytes to allow it`,
      );
    }
    const stored = new Uint8Array(this.#source.slice(start, this.#position));
    // The checksum is optional. It covers the bytes as they are stored, and is a signed integer.
    if (header.crc !== undefined && (crc32(stored) | 0) !== header.crc) {
      throw new Error("a page does not match its checksum");
    }
    return stored;
  }

  #decompress(stored: Uint8Array, bytes: number): Uint8Array {
    if (bytes === 0) return new Uint8Array();
    return decompressPage(stored, bytes, this.#decoder.codec, DECOMPRESSORS);
  }

  #dictionaryOf(header: PageHeader, stored: Uint8Array): Dictionary {
    const decoder = this.#decoder;
    const count = header.dictionary_page_header!.num_values;
    const bytes = this.#decompress(stored, header.uncompressed_page_size);
    const values = pageValues(bytes, count, "PLAIN", decoder.element);
    if (bytes.length + count * VALUE_HEAP_BYTES <= this.#dictionaryHeapBytes) {
      const converted = convertValues(values.slice(0, count), decoder);
      if (Array.isArray(converted)) return convertedDictionary(converted);
      const typed = numbers(converted as Numbers);
      return { count, lengths: undefined, pick: (indexes) => typed.pick(indexes) };
    }
    const { lengths } = values;
    return { count, lengths, pick: (indexes) => convertValues(values.pick(indexes), decoder) };
  }

  /** Version 1 compresses the levels together with the values, and version 2 only the values. */
  #dataPage(header: PageHeader, stored: Uint8Array): Page {
    const { data_page_header_v2: v2, uncompressed_page_size: size } = header;
    const details = v2 ?? header.data_page_header;
    if (!details) throw new Error(`the page type ${header.type} is not supported`);
    const { maxDefinition } = this;
    const entries = details.num_values;
    const bytes = v2 ? stored : this.#decompress(stored, size);
    const reader = readerOf(bytes);
    const repetitions = readLevels(
      reader,
      entries,
      this.#maxRepetition,
      v2?.repetition_levels_byte_length,
    );
    const definitions = readLevels(
      reader,
      entries,
      maxDefinition,
      v2?.definition_levels_byte_length,
    );
    const rest = bytes.subarray(reader.offset);
    const body = v2?.is_compressed ? this.#decompress(rest, size - reader.offset) : rest;
    const count = entries - countNulls(definitions, maxDefinition);
    const values = this.#values(body, count, details.encoding);
    return { entries, definitions, repetitions, hasNulls: count < entries, ...values };
  }

  #values(bytes: Uint8Array, count: number, encoding: Encoding): Pick<Page, "values" | "lengthOf"> {
    if (count === 0 || !encoding.endsWith("_DICTIONARY")) {
      const values = pageValues(bytes, count, encoding, this.#decoder.element);
      const { lengths } = values;
      return {
        values: (start, end) => convertValues(values.slice(start, end), this.#decoder),
        lengthOf: lengths && ((index) => lengths[index]!),
      };
    }
    if (!this.#dictionary) throw new Error("the dictionary page is missing");
    const { pick, lengths } = this.#dictionary;
    const indexes = readIndexes(bytes, count, this.#dictionary.count);
    return {
      values: (start, end) => pick(indexes.subarray(start, end)),
      lengthOf: lengths && ((index) => lengths[indexes[index]!]!),
    };
  }
}

/** Counts the entries that are not values. */
export function countNulls(definitions: Uint8Array, maxDefinition: number): number {
  let nulls = 0;
  for (let at = 0; at < definitions.length; at++) if (definitions[at] !== maxDefinition) nulls++;
  return nulls;
}

function convertedDictionary(values: readonly unknown[]): Dictionary {
  const pick = (indexes: Uint32Array): unknown[] => {
    const picked: unknown[] = [];
    picked.length = indexes.length;
    for (let at = 0; at < indexes.length; at++) picked[at] = values[indexes[at]!];
    return picked;
  };
  return { count: values.length, lengths: undefined, pick };
}

/** @param bytes The length of the levels, unless it is stored before them. */
function readLevels(reader: DataReader, entries: number, max: number, bytes?: number): Uint8Array {
  const levels = new Uint8Array(max === 0 ? 0 : entries);
  if (max === 0) reader.offset += bytes ?? 0;
  else readRleBitPackedHybrid(reader, 32 - Math.clz32(max), levels, bytes);
  return levels;
}

function readIndexes(bytes: Uint8Array, count: number, dictionaryCount: number): Uint32Array {
  const reader = readerOf(bytes);
  const indexes = new Uint32Array(count);
  const bitWidth = reader.view.getUint8(reader.offset++);
  if (bitWidth > 0) readRleBitPackedHybrid(reader, bitWidth, indexes, bytes.length - 1);
  for (let at = 0; at < count; at++) {
    if (indexes[at]! >= dictionaryCount) throw new Error("a value is not in the dictionary");
  }
  return indexes;
}
