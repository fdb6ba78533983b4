/**
 * Encodes a branch in the ID of an XA transaction. `XA RECOVER` returns nothing but IDs, for all
 * databases of the server, so an ID holds a hash of the database, the start time and the name.
 */
import { createHash } from "node:crypto";
import { TransactionsError } from "../transactions-error.ts";
import type { Row } from "./mysql-client.ts";

/** The contents of an XA transaction's ID. */
export interface Xid {
  readonly name: string;
  readonly database: string;
  /** Seconds since 1970, by the server's clock. */
  readonly beganS: number;
}

const EPOCH_S = Date.UTC(2025, 0) / 1_000;
/** Seconds since 2025, in base 36, fit in this many characters until 2093. */
const TIME_CHARACTERS = 6;
const HASH_CHARACTERS = 3;
/** An ID has two parts of up to this length. */
const PART_BYTES = 64;
/**
 * Maximum length of a participant's name. The longest branch name then fills both parts of an ID.
 */
export const MAX_PARTICIPANT_CHARACTERS = 24;
const NAME = /^quorate\/([A-Za-z0-9-]{1,20}\/[\w.:~-]{1,73}\/[A-Za-z0-9-]{1,24})$/;
/**
 * The default `formatID`. If the IDs on a server differ in it, MySQL may not find a prepared branch
 * in its binary log after a crash, and then rolls it back.
 */
const FORMAT = 1;

/**
 * Returns the ID as an SQL literal, because XA statements take no parameters.
 *
 * @throws {TransactionsError} `invalid-option` if the name does not fit.
 */
export function xidOf({ name, database, beganS }: Xid): string {
  const [, suffix] = NAME.exec(name) ?? [];
  if (suffix === undefined) {
    throw new TransactionsError(
      "invalid-option",
      `${JSON.stringify(name)} cannot name an XA transaction: expected quorate/NAME/ID/ and a ` +
        `participant's name of up to ${MAX_PARTICIPANT_CHARACTERS} characters`,
    );
  }
  const time = (beganS - EPOCH_S).toString(36).padStart(TIME_CHARACTERS, "0");
  const text = hashOf(database) + time + suffix;
  return `'${text.slice(0, PART_BYTES)}','${text.slice(PART_BYTES)}',${FORMAT}`;
}

/** Parses a row of `XA RECOVER`. Returns `undefined` for another database or another program. */
export function xidFrom(row: Row, database: string): Xid | undefined {
  const text = String(row["data"]);
  const time = text.slice(HASH_CHARACTERS, HASH_CHARACTERS + TIME_CHARACTERS);
  const name = `quorate/${text.slice(HASH_CHARACTERS + TIME_CHARACTERS)}`;
  const isOurs = text.startsWith(hashOf(database)) && /^[0-9a-z]{6}$/.test(time) && NAME.test(name);
  if (!isOurs || Number(row["formatID"]) !== FORMAT) return undefined;
  return { name, database, beganS: Number.parseInt(time, 36) + EPOCH_S };
}

function hashOf(database: string): string {
  return createHash("sha256").update(database).digest("base64url").slice(0, HASH_CHARACTERS);
}
