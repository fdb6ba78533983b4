/**
 * The records of a file-system backup part. A part has a header, then entries and removals, then
 * contents. Entries are keyed as in the metadata store, by parent ID and name, and contents by the
 * ID of the upload that wrote them. A rename therefore changes two keys and copies no contents.
 *
 * A record is one byte, `JSON_RECORD` or `BYTES_RECORD`, followed by its payload.
 */
import { readRecords, writeRecords } from "@quorate/runtime/backup-records/internal";
import { is, type Rule } from "@quorate/runtime/options/internal";
import type { Entry } from "../core/entries.ts";
import { DfsError } from "../dfs-error.ts";

/** A state of the namespace: a revision of the metadata store. */
export type FilesPosition = {
  readonly revision: number;
  /** Revisions are comparable only within one store. Null if the store reports no ID. */
  readonly storeId: string | null;
};

export interface Header {
  readonly type: "header";
  readonly position: FilesPosition;
  /** The position whose contents this part builds on. Absent in a full part. */
  readonly since?: FilesPosition | undefined;
  /** Whether the part lists every entry, instead of only those that changed. */
  readonly listsAll: boolean;
}

export type PartRecord =
  | Header
  | { readonly type: "entry"; readonly key: string; readonly entry: Entry }
  | { readonly type: "removal"; readonly key: string }
  /** Starts the contents of an upload. They are in the `bytes` records that follow. */
  | { readonly type: "upload"; readonly upload: string }
  | { readonly type: "bytes"; readonly bytes: Uint8Array };

/** The key of the root directory's attributes. It exists only if they were changed. */
export const ROOT_KEY = "/";
export const ROOT_ID = "0";

const KIND = "files";
const JSON_RECORD = 0;
const BYTES_RECORD = 1;

const COUNT = is.integer({ min: 0 });
const ID = matching(/^[\da-f]+$/);
const KEY = matching(/^(\/|[\da-f]+\/[^/]+)$/);
const PIECE = is.either(
  shape({ length: COUNT, upload: ID }),
  shape({ length: COUNT, data: is.string, upload: is.optional(is.oneOf()) }),
);
const ENTRY = shape({
  id: ID,
  kind: is.oneOf("file", "folder"),
  owner: is.string,
  group: is.string,
  mode: COUNT,
  modifiedAtMs: COUNT,
  accessedAtMs: COUNT,
  copies: COUNT,
  blockBytes: COUNT,
  pieces: {
    expected: "an array of pieces",
    accepts: (value) => Array.isArray(value) && value.every(PIECE.accepts),
  },
});

export const POSITION: Rule = {
  ...shape({ revision: is.integer({ min: 1 }), storeId: is.either(is.string, is.oneOf(null)) }),
  expected: "a position that capture() returned",
};

const RECORD = is.either(
  shape({ type: is.oneOf("entry"), key: KEY, entry: ENTRY }),
  shape({ type: is.oneOf("removal"), key: KEY }),
  shape({ type: is.oneOf("upload"), upload: ID }),
  shape({
    type: is.oneOf("header"),
    position: POSITION,
    since: is.optional(POSITION),
    listsAll: is.boolean,
  }),
);

/** Splits the key of an entry. */
export function parseKey(key: string): { readonly parentId: string; readonly name: string } {
  const slash = key.indexOf("/");
  return { parentId: key.slice(0, slash), name: key.slice(slash + 1) };
}

/** Parses an entry from the metadata store. @throws {DfsError} `damaged`. */
export function parseEntry(key: string, value: Uint8Array): Entry {
  return parseJson(value, ENTRY, `the metadata entry ${JSON.stringify(key)}`) as Entry;
}

export function writePart(records: AsyncIterable<PartRecord>): AsyncIterable<Uint8Array> {
  async function* encode(): AsyncGenerator<Uint8Array> {
    for await (const record of records) {
      yield record.type === "bytes"
        ? Buffer.concat([Buffer.of(BYTES_RECORD), record.bytes])
        : Buffer.concat([Buffer.of(JSON_RECORD), Buffer.from(JSON.stringify(record))]);
    }
  }
  return writeRecords(KIND, encode());
}

/** @throws {DfsError} `damaged`. Also the errors of `readRecords`. */
export async function* readPart(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<PartRecord> {
  for await (const record of readRecords(KIND, chunks)) {
    const payload = record.subarray(1);
    yield record[0] === BYTES_RECORD
      ? { type: "bytes", bytes: payload }
      : (parseJson(payload, RECORD, "a record in the backup of the files") as PartRecord);
  }
}

function parseJson(bytes: Uint8Array, rule: Rule, subject: string): unknown {
  let cause: unknown;
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    if (rule.accepts(value)) return value;
  } catch (error) {
    cause = error;
  }
  throw new DfsError("damaged", `${subject} is corrupt or has an unknown format`, { cause });
}

/** An object with these fields. Unlike `is.options`, it checks them in `accepts`. */
function shape(fields: Readonly<Record<string, Rule>>): Rule {
  const rules = Object.entries(fields);
  return {
    expected: "an object",
    accepts: (value) =>
      typeof value === "object" &&
      value !== null &&
      rules.every(([name, rule]) => rule.accepts(Reflect.get(value, name))),
  };
}

function matching(pattern: RegExp): Rule {
  return {
    expected: `a string that matches ${pattern}`,
    accepts: (value) => typeof value === "string" && pattern.test(value),
  };
}
