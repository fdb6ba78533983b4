/**
 * The stored form of the application's values: saga inputs and results, action inputs and messages.
 *
 * Plain JSON is stored as it is. Any other value is stored as JSON with one more top-level key,
 * which lists the path and type of each part that JSON cannot represent. Dates, Buffers, `NaN` and
 * `undefined` have the form that `JSON.stringify` gives them, so a process that does not know the
 * key reads them as it always has. The text contains neither NUL nor a lone surrogate, and does not
 * depend on the order of keys, so it survives a `jsonb` or MySQL `JSON` column.
 */
import { createHash } from "node:crypto";
import { hasToJson, isOpaque } from "@quorate/runtime/internal";
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import { TransactionsError } from "./transactions-error.ts";

/** Maximum size of one value in its stored form. A larger value is rejected. */
export const MAX_VALUE_BYTES: number = 16 * 1024 * 1024;
/** Maximum nesting of objects and arrays. A deeper value is rejected. */
const MAX_DEPTH = 500;
/** Segments of a path that a message shows. */
const MAX_PRINTED_SEGMENTS = 12;
/** Length of a hash. A shorter text serves as its own hash. */
const HASH_CHARACTERS = 16;

/** Top-level key for the list of `TypedPart`s. */
const TYPES = "$quorate:types";
/** Top-level key for a value that is not an object, and so cannot have the key `TYPES` itself. */
const VALUE = "$quorate:value";
/** NUL and lone surrogates, which the JSON columns of databases reject. */
const UNSAFE_TEXT = /[\0\p{Surrogate}]/u;

type OnLoss = (message: string) => void;
type Path = readonly (string | number)[];
/** The path within the JSON, the type, and the exact text of a string or number. */
type TypedPart = readonly [path: Path, type: string, exact?: string];

/** The stored form of `undefined`, which most steps return. */
const UNDEFINED_TEXT = JSON.stringify({ [VALUE]: null, [TYPES]: [[[], "undefined"]] });

/**
 * Returns the JSON text from which `decodeValue` restores `value`. Besides JSON values, it supports
 * `undefined`, all numbers and strings, BigInt, Date, Map, Set, Buffer, Uint8Array and ArrayBuffer.
 *
 * An instance of another class is stored as the result of its `toJSON`, or else as its enumerable
 * properties without functions.
 *
 * @param name Names the value in messages, for example `the input of the action "hold"`.
 * @param onLoss If given, an object whose data are not in its properties is reported to it, and
 * stored as any other instance.
 * @throws {TransactionsError} `invalid-option`, with the path of a cycle, function, symbol or object
 * whose data are not in its properties, or if the value exceeds `MAX_VALUE_BYTES`.
 */
export function encodeValue(value: unknown, name: string, onLoss?: OnLoss): string {
  if (value === undefined) return UNDEFINED_TEXT;
  const text = JSON.stringify(new Encoder(name, onLoss).encode(value));
  if (text.length > MAX_VALUE_BYTES / 3 && Buffer.byteLength(text) > MAX_VALUE_BYTES) {
    throw tooLarge(name);
  }
  return text;
}

/**
 * Restores a value from the text that `encodeValue` or `JSON.stringify` returned.
 *
 * @throws {SyntaxError} If the text is not JSON.
 * @throws {TransactionsError} `invalid-option`, if the list of types is malformed.
 */
export function decodeValue(text: string): unknown {
  if (text === UNDEFINED_TEXT) return undefined;
  const json: unknown = JSON.parse(text);
  return hasTypes(json) ? restore(json) : json;
}

/** Same as `decodeValue`, for text that a driver has already parsed. Does not modify `json`. */
export function decodeParsedValue(json: unknown): unknown {
  return hasTypes(json) ? decodeValue(JSON.stringify(json)) : json;
}

/** Hashes the JSON data in the text that `encodeValue` returned. The order of keys is ignored. */
export function hashValue(text: string): string {
  const canonical = text.includes("{") ? JSON.stringify(JSON.parse(text), sortKeys) : text;
  if (canonical.length < HASH_CHARACTERS) return canonical;
  return createHash("sha256").update(canonical).digest("base64url").slice(0, HASH_CHARACTERS);
}

function sortKeys(_key: string, json: unknown): unknown {
  if (!isRecord(json)) return json;
  const keys = Object.keys(json).filter((key) => key !== TYPES);
  return Object.fromEntries(keys.toSorted().map((key) => [key, json[key]]));
}

/** Converts one value to JSON, and collects the types that the conversion loses. */
class Encoder {
  readonly #name: string;
  readonly #onLoss: OnLoss | undefined;
  /** Children come before their parents, which is the order in which they are restored. */
  readonly #types: TypedPart[] = [];
  readonly #path: (string | number)[] = [];
  readonly #ancestors = new Set<object>();
  /** Class instances among the ancestors. Their functions are dropped instead of rejected. */
  #instances = 0;
  /** A lower bound of the size so far, so that an oversized value is rejected early. */
  #bytes = 0;

  constructor(name: string, onLoss: OnLoss | undefined) {
    this.#name = name;
    this.#onLoss = onLoss;
  }

  encode(value: unknown): unknown {
    let json: unknown;
    try {
      json = this.#convert(value);
    } catch (error) {
      if (error instanceof TransactionsError) throw error;
      throw this.#reject(`threw when it was read: ${messageOf(error)}`, error);
    }
    if (this.#types.length === 0 && !hasTypes(json)) return json;
    const canHoldTypes = isRecord(json) && !(TYPES in json) && !(VALUE in json);
    const holder = canHoldTypes ? (json as object) : { [VALUE]: json ?? null };
    return { ...holder, [TYPES]: this.#types };
  }

  #convert(value: unknown): unknown {
    this.#count(typeof value === "string" ? value.length : 1);
    switch (typeof value) {
      case "boolean":
        return value;
      case "string":
        if (!UNSAFE_TEXT.test(value)) return value;
        return this.#typed(
          "string",
          value.split(UNSAFE_TEXT).join("\uFFFD"),
          JSON.stringify(value),
        );
      case "number":
        if (Object.is(value, -0)) return this.#typed("number", 0, "-0");
        return Number.isFinite(value) ? value : this.#typed("number", null, String(value));
      case "bigint":
        return this.#typed("bigint", String(value));
      case "undefined":
        return this.#typed("undefined", undefined);
      case "object":
        return value === null ? null : this.#convertOnce(value);
      default:
        if (this.#instances > 0) return undefined;
        throw this.#reject(`is a ${typeof value}`);
    }
  }

  #convertOnce(value: object): unknown {
    if (this.#ancestors.has(value)) throw this.#reject("is a circular reference");
    if (this.#ancestors.size >= MAX_DEPTH) throw this.#reject(`is nested ${MAX_DEPTH} levels deep`);
    this.#ancestors.add(value);
    const json = this.#convertObject(value);
    this.#ancestors.delete(value);
    return json;
  }

  #convertObject(value: object): unknown {
    const prototype = Object.getPrototypeOf(value) as object | null;
    // Names are compared because `instanceof` fails across realms, such as a Jest sandbox.
    const className = prototype === null ? "Object" : prototype.constructor?.name;
    switch (className) {
      case "Array":
        return this.#convertItems(value as unknown[]);
      case "Date":
        return this.#typed("Date", (value as Date).toJSON());
      case "Map":
      case "Set":
        return this.#typed(className, this.#convertItems(value as Iterable<unknown>));
      case "Buffer":
        this.#count(2 * (value as Buffer).length);
        return this.#typed("Buffer", (value as Buffer).toJSON());
      case "Uint8Array":
      case "ArrayBuffer":
        this.#count((value as Uint8Array).byteLength);
        return this.#typed(className, Buffer.from(value as Uint8Array).toString("base64"));
      default:
        if (className === "Object" && !hasToJson(value)) return this.#convertProperties(value);
        return this.#convertInstance(value, className || "an anonymous class");
    }
  }

  #convertInstance(value: object, className: string): unknown {
    if (!hasToJson(value) && isOpaque(value)) {
      const problem = `is an instance of ${className}, whose data would be lost; convert it first`;
      if (!this.#onLoss) throw this.#reject(problem);
      this.#onLoss(`in ${this.#name}, ${formatPath(this.#path)} ${problem}`);
    }
    this.#instances++;
    const data = hasToJson(value) ? value.toJSON() : value;
    let json: unknown;
    if (data !== value) json = this.#convert(data);
    else json = Array.isArray(value) ? this.#convertItems(value) : this.#convertProperties(value);
    this.#instances--;
    return json;
  }

  #convertItems(items: Iterable<unknown>): unknown[] {
    const json: unknown[] = [];
    for (const item of items) json.push(this.#convertChild(json.length, item));
    return json;
  }

  #convertProperties(value: object): unknown {
    const keys = Object.keys(value);
    if (keys.some((key) => UNSAFE_TEXT.test(key))) {
      return this.#typed("Object", this.#convertItems(Object.entries(value)));
    }
    // Without a prototype, "__proto__" is an ordinary key. Such objects are slower.
    const json: Record<string, unknown> = keys.includes("__proto__") ? Object.create(null) : {};
    for (const key of keys) {
      this.#count(key.length);
      json[key] = this.#convertChild(key, Reflect.get(value, key));
    }
    return json;
  }

  #convertChild(segment: string | number, value: unknown): unknown {
    this.#path.push(segment);
    const json = this.#convert(value);
    this.#path.pop();
    return json;
  }

  #typed(type: string, json: unknown, exact?: string): unknown {
    this.#count(type.length + 2 * this.#path.length);
    const path = [...this.#path];
    this.#types.push(exact === undefined ? [path, type] : [path, type, exact]);
    return json;
  }

  #count(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > MAX_VALUE_BYTES) throw tooLarge(this.#name);
  }

  #reject(problem: string, cause?: unknown): TransactionsError {
    const message = `${this.#name} cannot be stored: ${formatPath(this.#path)} ${problem}`;
    return new TransactionsError("invalid-option", message, cause === undefined ? {} : { cause });
  }
}

function restore({ [TYPES]: types, ...rest }: Record<string, unknown>): unknown {
  const root = { value: VALUE in rest ? rest[VALUE] : rest };
  try {
    for (const [path, type, exact] of types as readonly TypedPart[]) {
      let parent: object = root;
      let key: string | number = "value";
      // The text may come from the network, so a path must not lead into a prototype.
      for (const segment of path) {
        if (!Object.hasOwn(parent, key)) throw new Error(`${formatPath(path)} does not exist`);
        parent = Reflect.get(parent, key) as object;
        key = segment;
      }
      if (Array.isArray(parent) ? !(typeof key === "number" && key in parent) : !isRecord(parent)) {
        throw new Error(`${formatPath(path)} does not exist`);
      }
      const value = restorePart(type, Reflect.get(parent, key), exact);
      const property = { value, enumerable: true, writable: true, configurable: true };
      Object.defineProperty(parent, key, property);
    }
  } catch (cause) {
    const message = `the "${TYPES}" of a stored value are malformed: ${messageOf(cause)}`;
    throw new TransactionsError("invalid-option", message, { cause });
  }
  return root.value;
}

function restorePart(type: string, json: unknown, exact: string | undefined): unknown {
  switch (type) {
    case "undefined":
      return undefined;
    case "string":
      return String(JSON.parse(String(exact)));
    case "number":
      return Number(exact);
    case "bigint":
      return BigInt(json as string);
    case "Date":
      return new Date((json as string | null) ?? Number.NaN);
    case "Map":
      return new Map(json as [unknown, unknown][]);
    case "Set":
      return new Set(json as unknown[]);
    case "Object":
      return Object.fromEntries(json as [string, unknown][]);
    case "Buffer":
      return Buffer.from([...(json as { data: number[] }).data]);
    case "Uint8Array":
    case "ArrayBuffer": {
      if (typeof json !== "string") throw new Error(`${describeValue(json)} is not base64`);
      const bytes = new Uint8Array(Buffer.from(json, "base64"));
      return type === "Uint8Array" ? bytes : bytes.buffer;
    }
    default:
      throw new Error(`unknown type ${describeValue(type)}`);
  }
}

function isRecord(json: unknown): json is Record<string, unknown> {
  return Object.prototype.toString.call(json) === "[object Object]";
}

function hasTypes(json: unknown): json is Record<string, unknown> {
  return isRecord(json) && TYPES in json;
}

function formatPath(path: Path): string {
  const segments = path.slice(0, MAX_PRINTED_SEGMENTS).map((segment) => {
    const isName = typeof segment === "string" && /^[A-Za-z_$][\w$]{0,59}$/.test(segment);
    return isName ? `.${segment}` : `[${describeValue(segment)}]`;
  });
  return `value${segments.join("")}${path.length > MAX_PRINTED_SEGMENTS ? "..." : ""}`;
}

function tooLarge(name: string): TransactionsError {
  const message = `${name} cannot be stored: it is larger than ${MAX_VALUE_BYTES} bytes`;
  return new TransactionsError("invalid-option", `${message}; store a reference to it instead`);
}
