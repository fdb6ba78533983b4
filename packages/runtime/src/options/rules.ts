import { describeValue } from "./describe-value.ts";

/**
 * The values that an option or argument accepts. For a check that `is` does not offer, write
 * `{ expected, accepts }` directly.
 */
export interface Rule {
  /** Completes the sentence "x must be ...", for example "an integer of at least 1". */
  readonly expected: string;
  readonly accepts: (value: unknown) => boolean;
  /** Rule for each element of an array. */
  readonly items?: Rule;
  /** Rules for the keys of a nested options object. */
  readonly fields?: Readonly<Record<string, Rule>>;
  /** Set by `required`. */
  readonly required?: boolean;
  /** Set by `secret`. */
  readonly secret?: boolean;
}

/**
 * One rule for each key of `Options`. The compiler rejects a missing key, an extra key, and a
 * mandatory option whose rule is not wrapped in `required`.
 */
export type OptionRules<Options> = {
  readonly [Key in keyof Options]-?: undefined extends Options[Key]
    ? Rule
    : Rule & { readonly required: true };
};

/** Inclusive bounds. Infinity is accepted only with `max: Infinity`, and NaN never. */
interface Range {
  readonly min?: number;
  readonly max?: number;
}

interface CommonRules {
  readonly boolean: Rule;
  readonly string: Rule;
  readonly nonEmptyString: Rule;
  readonly function: Rule;
  /** A `Uint8Array` or `Buffer`, including one from another realm such as a Jest sandbox. */
  readonly bytes: Rule;
  /** A finite number greater than 0. */
  readonly positiveNumber: Rule;
  readonly abortSignal: Rule;
  /** Any value. For an option that is validated elsewhere. */
  readonly anything: Rule;
  /** A safe integer. */
  integer(range?: Range): Rule;
  number(range?: Range): Rule;
  oneOf(...values: readonly (string | number | boolean | null)[]): Rule;
  /** A value that one of `rules` accepts. Elements and nested keys are not checked. */
  either(...rules: readonly Rule[]): Rule;
  /** Also accepts `undefined`. For a field of a message: an option is optional by default. */
  optional(rule: Rule): Rule;
  arrayOf(items: Rule): Rule;
  /** An iterable object, such as an array or a set. A string is rejected. */
  iterable(expected: string): Rule;
  /** An object with the given methods: `is.object("a Codec", ["encode", "decode"])`. */
  object(expected?: string, methods?: readonly string[]): Rule;
  /** A `Clock`, of which only `methods` must exist: by default `now` and `setTimer`. */
  clock(...methods: readonly ("now" | "wallTime" | "setTimer")[]): Rule;
  /** A `Random`, of which only `methods` must exist: by default `next`. */
  random(...methods: readonly ("next" | "fork")[]): Rule;
  /** A `FileSystem`, of which only `methods` must exist: by default `open` and `list`. */
  fileSystem(...methods: readonly string[]): Rule;
  /** A `Transport`, of which only `methods` must exist. */
  transport(...methods: readonly string[]): Rule;
  /** A nested options object. */
  options<Options>(fields: OptionRules<Options>): Rule;
}

/** The common rules. On a hot path, build a rule once and store it in a constant. */
export const is: CommonRules = {
  boolean: { expected: "true or false", accepts: (value) => typeof value === "boolean" },
  string: { expected: "a string", accepts: (value) => typeof value === "string" },
  nonEmptyString: {
    expected: "a non-empty string",
    accepts: (value) => typeof value === "string" && value !== "",
  },
  function: { expected: "a function", accepts: (value) => typeof value === "function" },
  bytes: {
    expected: "a Uint8Array",
    accepts: (value) =>
      value instanceof Uint8Array ||
      (ArrayBuffer.isView(value) && Reflect.get(value, Symbol.toStringTag) === "Uint8Array"),
  },
  positiveNumber: {
    expected: "a finite number greater than 0",
    accepts: (value) => Number.isFinite(value) && (value as number) > 0,
  },
  abortSignal: {
    expected: "an AbortSignal",
    accepts: (value) => hasMethods(value, ["addEventListener", "removeEventListener"]),
  },
  anything: { expected: "defined", accepts: () => true },
  integer: (range = {}) => inRange("an integer", Number.isSafeInteger, range),
  number: (range = {}) =>
    inRange(range.max === undefined ? "a finite number" : "a number", Number.isFinite, range),
  oneOf: (...values) => ({
    expected: values.map(describeValue).join(" or "),
    accepts: (value) => (values as readonly unknown[]).includes(value),
  }),
  either: (...rules) => ({
    expected: rules.map((rule) => rule.expected).join(" or "),
    accepts: (value) => rules.some((rule) => rule.accepts(value)),
  }),
  optional: (rule) => ({ ...rule, accepts: (value) => value === undefined || rule.accepts(value) }),
  arrayOf: (items) => ({ expected: "an array", accepts: Array.isArray, items }),
  iterable: (expected) => ({
    expected,
    accepts: (value) => typeof value === "object" && value !== null && Symbol.iterator in value,
  }),
  object: (expected = "an object", methods = []) => ({
    expected,
    accepts: (value) => hasMethods(value, methods),
  }),
  clock: (...methods) => is.object("a Clock", methods[0] ? methods : ["now", "setTimer"]),
  random: (...methods) => is.object("a Random", methods[0] ? methods : ["next"]),
  fileSystem: (...methods) => is.object("a FileSystem", methods[0] ? methods : ["open", "list"]),
  transport: (...methods) => is.object("a Transport", methods),
  options: (fields) => ({ expected: "an object", accepts: isOptionsObject, fields }),
};

/** The rules for the two dependencies that most functions take. */
export const CLOCK_AND_RANDOM: { readonly clock: Rule; readonly random: Rule } = {
  clock: is.clock(),
  random: is.random(),
};

/** Marks an option that has no default. */
export function required(rule: Rule): Rule & { readonly required: true } {
  return { ...rule, required: true };
}

/** Marks a value that must never appear in a message, such as a key or a password. */
export function secret<R extends Rule>(rule: R): R {
  return { ...rule, secret: true };
}

/** Excludes arrays, bytes, URLs, maps, signals and promises, which are passed by mistake. */
export function isOptionsObject(value: unknown): value is Record<string, unknown> {
  const tag = Object.prototype.toString.call(value);
  return tag === "[object Object]" || tag === "[object Module]";
}

function hasMethods(value: unknown, methods: readonly string[]): boolean {
  if (typeof value !== "object" || value === null) return false;
  return methods.every((method) => typeof Reflect.get(value, method) === "function");
}

function inRange(kind: string, isKind: (value: number) => boolean, range: Range): Rule {
  const { min = -Number.MAX_VALUE, max = Number.MAX_VALUE } = range;
  return {
    expected: kind + describeRange(range),
    accepts: (value) =>
      typeof value === "number" &&
      value >= min &&
      value <= max &&
      (isKind(value) || value === Infinity),
  };
}

function describeRange({ min, max = Infinity }: Range): string {
  if (max === Infinity) return min === undefined ? "" : ` of at least ${min}`;
  return min === undefined ? ` of at most ${max}` : ` from ${min} to ${max}`;
}
