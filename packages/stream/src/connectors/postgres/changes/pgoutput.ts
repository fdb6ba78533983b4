// Parses version 1 of the pgoutput protocol: "Logical Replication Message Formats" in the
// PostgreSQL manual. In this version, the server sends only committed transactions, in order.
import { StreamError } from "../../../base/stream-error.ts";

/** Column values as text. `undefined` is an unchanged TOAST value, which the server omits. */
export type Tuple = readonly (string | null | undefined)[];

export interface Relation {
  readonly kind: "relation";
  readonly oid: number;
  readonly hasFullIdentity: boolean;
  readonly columns: readonly {
    readonly isIdentity: boolean;
    readonly name: string;
    readonly type: number;
  }[];
}

export interface RowMessage {
  readonly kind: "insert" | "update" | "delete";
  readonly oid: number;
  /** Set only if the server marks it as a whole row. */
  readonly before: Tuple | undefined;
  /** Empty for a delete. */
  readonly after: Tuple;
}

export type Message =
  | Relation
  | RowMessage
  | { readonly kind: "begin"; readonly commitLsn: bigint; readonly timeUs: number }
  | { readonly kind: "commit"; readonly endLsn: bigint }
  | { readonly kind: "truncate"; readonly oids: readonly number[] }
  /** `baseName` is the qualified name of the type or, for a domain, of its base type. */
  | { readonly kind: "type"; readonly oid: number; readonly baseName: string }
  | { readonly kind: "origin" }
  | { readonly kind: "keepalive"; readonly lsn: bigint; readonly needsReply: boolean };

/** The protocol counts microseconds from the start of the year 2000. */
export const EPOCH_MS = 946_684_800_000;
/** An XLogData message has a tag, two LSNs and a time before its payload. */
const HEADER_BYTES = 25;

/** Parses one CopyData message. The result does not refer to `bytes`, which `pg` reuses. */
export function parseMessage(bytes: Buffer): Message {
  const reader = new FieldReader(bytes);
  if (reader.tag() === "k")
    return { kind: "keepalive", lsn: reader.uint64(), needsReply: reader.skip(8).uint(1) === 1 };
  const tag = reader.skip(HEADER_BYTES - 1).tag();
  switch (tag) {
    case "B":
      return { kind: "begin", commitLsn: reader.uint64(), timeUs: Number(reader.uint64()) };
    case "C":
      // Flags and the start of the commit record come first.
      return { kind: "commit", endLsn: reader.skip(9).uint64() };
    case "I":
      return parseRow("insert", reader);
    case "U":
      return parseRow("update", reader);
    case "D":
      return parseRow("delete", reader);
    case "T": {
      const length = reader.uint(4);
      reader.skip(1);
      return { kind: "truncate", oids: Array.from({ length }, () => reader.uint(4)) };
    }
    case "R":
      return parseRelation(reader);
    case "Y":
      return { kind: "type", oid: reader.uint(4), baseName: reader.qualifiedName() };
    case "O":
      return { kind: "origin" };
    default:
      throw new StreamError("invalid-record", `unknown pgoutput message ${JSON.stringify(tag)}`);
  }
}

/** Encodes a standby status update. A `flushed` of zero leaves the slot where it is. */
export function statusMessage(
  written: bigint,
  flushed: bigint,
  nowMs: number,
  needsReply: boolean,
): Buffer {
  const bytes = Buffer.alloc(34);
  bytes.write("r");
  bytes.writeBigUInt64BE(written, 1);
  bytes.writeBigUInt64BE(flushed, 9);
  bytes.writeBigUInt64BE(flushed, 17);
  bytes.writeBigInt64BE(BigInt(Math.floor(nowMs - EPOCH_MS)) * 1_000n, 25);
  bytes.writeUInt8(Number(needsReply), 33);
  return bytes;
}

function parseRow(kind: RowMessage["kind"], reader: FieldReader): RowMessage {
  const oid = reader.uint(4);
  const tag = reader.tag();
  const first = reader.tuple();
  if (tag === "N") return { kind, oid, before: undefined, after: first };
  const after = kind === "update" ? reader.skip(1).tuple() : [];
  return { kind, oid, before: tag === "O" ? first : undefined, after };
}

function parseRelation(reader: FieldReader): Relation {
  const oid = reader.uint(4);
  reader.qualifiedName();
  const hasFullIdentity = reader.tag() === "f";
  const columns = Array.from({ length: reader.uint(2) }, () => {
    const column = { isIdentity: reader.uint(1) === 1, name: reader.name(), type: reader.uint(4) };
    reader.skip(4); // The type modifier
    return column;
  });
  return { kind: "relation", oid, hasFullIdentity, columns };
}

class FieldReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  skip(length: number): this {
    this.#at += length;
    return this;
  }

  tag(): string {
    return String.fromCharCode(this.#bytes.readUInt8(this.#at++));
  }

  uint(length: 1 | 2 | 4): number {
    this.#at += length;
    return this.#bytes.readUIntBE(this.#at - length, length);
  }

  uint64(): bigint {
    this.#at += 8;
    return this.#bytes.readBigUInt64BE(this.#at - 8);
  }

  name(): string {
    const name = this.#text(this.#bytes.indexOf(0, this.#at) - this.#at);
    this.#at++;
    return name;
  }

  qualifiedName(): string {
    return `${this.name() || "pg_catalog"}.${this.name()}`;
  }

  tuple(): Tuple {
    const values: Tuple[number][] = [];
    for (let left = this.uint(2); left > 0; left--) {
      const tag = this.tag();
      if (tag === "t") values.push(this.#text(this.uint(4)));
      else values.push(tag === "n" ? null : undefined);
    }
    return values;
  }

  #text(length: number): string {
    this.#at += length;
    return this.#bytes.toString("utf8", this.#at - length, this.#at);
  }
}
