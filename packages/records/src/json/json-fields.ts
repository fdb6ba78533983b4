import { type NumberFormat, numberReader } from "../number.ts";
import { RecordsError } from "../records-error.ts";
import { type Ranges, RecordTexts } from "../text.ts";
import { Found, JsonScanner } from "./json-scanner.ts";

/** What a field is to be; with `?`, it may be missing, null or empty in CSV, and is undefined then. */
export type FieldType = "text" | "number" | "boolean" | "json";
export type Fields = Readonly<Record<string, FieldType | `${FieldType}?`>>;

interface TypeOf {
  text: string;
  number: number;
  boolean: boolean;
  json: unknown;
}

/** The object that a record becomes. */
export type RowOf<F extends Fields> = {
  readonly [Name in keyof F]: F[Name] extends `${infer T extends FieldType}?`
    ? TypeOf[T] | undefined
    : TypeOf[F[Name] & FieldType];
};

/**
 * Reads the wanted fields of JSON objects, and makes nothing of the others: several times as fast as
 * `JSON.parse`, with the same result. Numbers that are written as text are numbers, too.
 */
export class JsonFields<F extends Fields> {
  readonly #names: readonly string[];
  readonly #types: readonly FieldType[];
  readonly #isOptional: readonly boolean[];
  readonly #none: Readonly<Record<string, undefined>>;
  readonly #scanner: JsonScanner;
  readonly #texts = new RecordTexts();
  readonly #toNumber: (text: string) => number;
  /** The last short text of each field, which often comes again. */
  readonly #last: string[];
  readonly #one = { starts: new Uint32Array(1), ends: new Uint32Array(1) };
  #batch: Ranges = NOTHING;

  constructor(fields: F, numbers?: NumberFormat) {
    this.#names = Object.keys(fields);
    const types = Object.values(fields);
    checkFields(fields);
    this.#types = types.map((type) => type.replace("?", "") as FieldType);
    this.#isOptional = types.map((type) => type.endsWith("?"));
    this.#none = Object.fromEntries(this.#names.map((name) => [name, undefined]));
    this.#last = this.#names.map(() => "");
    this.#scanner = new JsonScanner(this.#names);
    this.#toNumber = numberReader(numbers);
  }

  /** Has to be called with a batch before its rows are read. */
  use(batch: Ranges): void {
    this.#batch = batch;
    this.#texts.use(batch);
    this.#scanner.load(batch);
  }

  /** @throws {RecordsError} `invalid-record`, which names the field and its value. */
  row(index: number): RowOf<F> {
    const { starts, ends } = this.#batch;
    const isPlain = this.#texts.encoding !== "other";
    if (!isPlain || !this.#scanner.scan(starts[index]!, ends[index]!)) {
      return this.#parsed(this.#texts.text(starts[index]!, ends[index]!));
    }
    const { found, values, bytes } = this.#scanner;
    const row: Record<string, unknown> = { ...this.#none };
    const names = this.#names;
    for (let field = 0, at = 0; field < names.length; field++, at += JsonScanner.STEP) {
      const what = found[at]!;
      const type = this.#types[field]!;
      if (what === Found.NUMBER && type === "number") {
        const value = values[at >> 1]!;
        // Small whole numbers take no memory of their own, and are found faster as keys.
        const whole = value | 0;
        row[names[field]!] = whole === value ? whole : value;
      } else if (what === Found.TEXT && type === "text") {
        const text = this.#texts.decoded(bytes, found[at + 1]!, found[at + 2]!);
        row[names[field]!] = this.#last[field] = text;
      } else if (what === Found.SAME_TEXT && type === "text")
        row[names[field]!] = this.#last[field];
      else row[names[field]!] = this.#other(field, at);
    }
    return row as RowOf<F>;
  }

  /** Of one JSON text alone, such as a message of a queue. @throws {RecordsError} `invalid-record` */
  parse(bytes: Uint8Array): RowOf<F> {
    const { starts, ends } = this.#one;
    ends[0] = bytes.length;
    this.use({ bytes, starts, ends, count: 1 });
    return this.row(0);
  }

  /** What is not of the wanted type at once. */
  #other(field: number, at: number): unknown {
    const { found, bytes } = this.#scanner;
    const what = found[at]!;
    if (what === Found.ABSENT) return this.#converted(field, undefined);
    const written = this.#texts.decoded(bytes, found[at + 1]!, found[at + 2]!);
    if (what !== Found.TEXT && what !== Found.SAME_TEXT) {
      return this.#converted(field, JSON.parse(written), written);
    }
    if (what === Found.TEXT) this.#last[field] = written;
    return this.#converted(field, written);
  }

  #parsed(text: string): RowOf<F> {
    const object = parseJson(text);
    if (typeof object !== "object" || object === null || Array.isArray(object)) {
      const what = Array.isArray(object) ? "a list" : String(object).slice(0, 40);
      throw new RecordsError("invalid-record", `it is ${what}, where an object is wanted`);
    }
    const values = object as Readonly<Record<string, unknown>>;
    const row: Record<string, unknown> = { ...this.#none };
    for (const [field, name] of this.#names.entries()) {
      row[name] = this.#converted(field, Object.hasOwn(values, name) ? values[name] : undefined);
    }
    return row as RowOf<F>;
  }

  #converted(field: number, value: unknown, written?: string): unknown {
    const type = this.#types[field]!;
    if (value === undefined || (value === null && type !== "json")) {
      if (this.#isOptional[field]) return undefined;
      throw this.#wrong(field, value === null ? "is null" : "is missing");
    }
    if (type === "json" || typeof value === (type === "text" ? "string" : type)) return value;
    if (type === "text" && typeof value !== "object") return written ?? JSON.stringify(value);
    if (type !== "number" || typeof value !== "string") {
      throw this.#wrong(field, `is ${JSON.stringify(value).slice(0, 40)}, not a ${type}`);
    }
    try {
      return this.#toNumber(value);
    } catch (error) {
      throw this.#wrong(field, `cannot be read: ${(error as Error).message}`);
    }
  }

  #wrong(field: number, what: string): RecordsError {
    return new RecordsError("invalid-record", `field ${this.#names[field]} ${what}`);
  }
}

const TYPES: readonly string[] = ["text", "number", "boolean", "json"];

/** @throws {RecordsError} `invalid-option` */
export function checkFields(fields: Fields): void {
  for (const [name, type] of Object.entries(fields)) {
    if (TYPES.includes(type.replace(/\?$/, ""))) continue;
    const message = `field ${name} must be one of ${TYPES.join(", ")}, or that with a "?", not ${type}`;
    throw new RecordsError("invalid-option", message);
  }
}

const NOTHING: Ranges = {
  bytes: new Uint8Array(),
  starts: new Uint32Array(),
  ends: new Uint32Array(),
  count: 0,
};

/**
 * @throws {RecordsError} `invalid-record`, which knows a document that has more than a line.
 *
 * @internal
 */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    const isOfDocument = /^\s*([[{]\s*$|[\]}],?\s*$|"[^"]*"\s*:|.*,\s*$)/.test(text);
    const hint = isOfDocument
      ? "; this seems to be one document over several lines, not a value a line (jq -c '.[]' makes them)"
      : "";
    const message = `it is not JSON: ${(cause as Error).message}${hint}`;
    throw new RecordsError("invalid-record", message, { cause });
  }
}
