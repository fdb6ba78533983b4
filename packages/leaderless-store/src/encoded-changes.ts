/** The form that changes and clocks have in messages and in the log, and its validation. */
import { is, type Rule } from "@quorate/runtime/options/internal";
import type { SeenState } from "./core/seen.ts";
import type { Change, Context, Dot, Sibling } from "./core/versions.ts";
import { validateData } from "./leaderless-error.ts";

/** Stands for a value that did not fit into a message and must be requested separately. */
export const OMITTED: Uint8Array = new Uint8Array();

export type Fields = Readonly<Record<string, unknown>>;

const COUNTER = is.integer({ min: 0 });
const OBJECT: Rule = {
  expected: "an object",
  accepts: (value) => Object.prototype.toString.call(value) === "[object Object]",
};
const ARRAY: Rule = { expected: "an array", accepts: Array.isArray };
const DOT: Rule = {
  expected: "an actor and a counter",
  accepts: (value) => Array.isArray(value) && isActor(value[0]) && COUNTER.accepts(value[1]),
};
export const CONTEXT: Rule = {
  expected: "an object that maps actors to counters",
  accepts: (value) => OBJECT.accepts(value) && Object.entries(value as object).every(DOT.accepts),
};

/** Returns its value as the checked type. @throws {LeaderlessError} `invalid-data`. */
type Parser<T> = (name: string, value: unknown) => T;

export const parseObject: Parser<Fields> = parserOf(OBJECT);
export const parseArray: Parser<readonly unknown[]> = parserOf(ARRAY);
export const parseString: Parser<string> = parserOf(is.string);
export const parseBytes: Parser<Uint8Array> = parserOf(is.bytes);
export const parseNumber: Parser<number> = parserOf(is.number({ min: 0 }));

function parserOf<T>(rule: Rule): Parser<T> {
  return (name, value) => {
    validateData.argument(name, value, rule);
    return value as T;
  };
}

export function parseDot(value: unknown): Dot {
  validateData.argument("a dot", value, DOT);
  return value as Dot;
}

export function parseContext(value: unknown): Context {
  validateData.argument("a context", value, CONTEXT);
  return value as Context;
}

export function parseSeen(value: unknown): SeenState {
  const { upTo, beyond } = parseObject("seen", value);
  for (const [actor, counters] of Object.entries(parseObject("seen.beyond", beyond))) {
    for (const counter of parseArray("seen.beyond", counters)) parseDot([actor, counter]);
  }
  return { upTo: parseContext(upTo), beyond: beyond as SeenState["beyond"] };
}

/** Omits each context that is the same object as the previous one, and the values if requested. */
export function packChanges(changes: readonly Change[], omitValues = false): readonly object[] {
  return changes.map(({ key, dots, versions }, at) => {
    const siblings = omitValues ? withoutValues(versions.siblings) : versions.siblings;
    const isRepeated = versions.context === changes[at - 1]?.versions.context;
    const context = isRepeated ? undefined : versions.context;
    return { key, dots, versions: { siblings, context } };
  });
}

export function withoutValues(siblings: readonly Sibling[]): readonly object[] {
  return siblings.map(({ dot }) => ({ dot }));
}

/** Parses packed or unpacked changes. Only a response may omit values. */
export function parseChanges(value: unknown, mayOmitValues = false): readonly Change[] {
  let previous: Context | undefined;
  return parseArray("changes", value).map((item) => {
    const { key, dots, versions } = parseObject("a change", item);
    const { siblings, context } = parseObject("versions", versions);
    if (context !== undefined || !previous) previous = parseContext(context);
    return {
      key: parseStoredKey(key),
      dots: parseArray("dots", dots).map(parseDot),
      versions: { siblings: parseSiblings(siblings, mayOmitValues), context: previous },
    };
  });
}

/** Earlier versions stored values of any JSON type. Such a value becomes its JSON text. */
export function parseSiblings(siblings: unknown, mayOmitValues: boolean): readonly Sibling[] {
  return parseArray("siblings", siblings).map((item) => {
    const { dot, value = mayOmitValues ? OMITTED : undefined } = parseObject("a sibling", item);
    const isJson = value !== undefined && !(value instanceof Uint8Array);
    const bytes = isJson ? Buffer.from(JSON.stringify(value)) : value;
    return { dot: parseDot(dot), value: parseBytes("a value", bytes) };
  });
}

/**
 * Earlier versions stored keys of any type. A number becomes its decimal string. Any other such key
 * could never be read, and gets a name that cannot collide with an ordinary key.
 */
export function parseStoredKey(key: unknown): string {
  if (typeof key === "string") return key;
  return typeof key === "number" ? String(key) : `\0${JSON.stringify(key ?? null)}`;
}

/** Contexts are plain objects, so an actor must not be the name of an inherited property. */
function isActor(actor: unknown): boolean {
  return typeof actor === "string" && !(actor in Object.prototype);
}
