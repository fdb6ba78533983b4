/**
 * Validates the parts of a request. A value that is valid as it was sent is never changed or
 * rejected: conversion applies only to invalid values, and a default only if it is valid.
 */
import { isDeepStrictEqual } from "node:util";
import type { Ajv, ErrorObject, Options, ValidateFunction } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import { parseRouteName } from "./route-name.ts";
import { ajv, createAjv, describeSchemaErrors, headerSchema } from "./schemas.ts";

export type RequestPart = "params" | "query" | "headers" | "body";

/** The value for the handler, or a description of the first violation. */
type Checked = { readonly value: unknown } | { readonly violation: string };

/** @param read Returns a new copy of the value on each call, because Ajv changes it in place. */
export type SchemaCheck = (read: () => unknown) => Checked;

type Fields = Record<string, unknown>;
/** Ajv's validator without its type guard. */
type Validator = ((value: unknown) => boolean) & Pick<ValidateFunction, "errors">;

/** The strict compiler has already checked the schema. */
const LENIENT: Options = {
  validateSchema: false,
  strictSchema: "log",
  strictTypes: false,
  strictTuples: false,
  logger: false,
};
const PURPOSES = {
  strict: {},
  defaults: { ...LENIENT, useDefaults: true },
  /** For valid values only, because limits such as `maxLength` do not stop this validator. */
  allDefaults: { ...LENIENT, useDefaults: true, allErrors: true },
  conversion: { ...LENIENT, coerceTypes: "array" },
  convertedDefaults: { ...LENIENT, useDefaults: true, coerceTypes: "array" },
} satisfies Record<string, Options>;

type Compile = (purpose: keyof typeof PURPOSES) => Validator;

const compilers = new Map<string, Ajv>([["strict false", ajv]]);

/** Compiles a schema of draft 7 or 2020-12 for a part of the route with the given name. */
export function compileSchema(route: string, part: RequestPart, given: object): SchemaCheck {
  const schema = part === "headers" ? headerSchema(given) : given;
  const isDraft2020 = String(Reflect.get(Object(schema), "$schema")).includes("/2020-12/");
  const compile: Compile = (purpose) => compilerFor(purpose, isDraft2020).compile(schema);
  // This also rejects unknown keywords, which the lenient compilers would only report.
  const strict = compile("strict");
  // A PATCH needs these too, so that other schemas can refer to its `$id`.
  const defaults = compile("defaults");
  const allDefaults = compile("allDefaults");
  if (part !== "body") return stringsCheck(part, compile);
  // The defaults of a PATCH would overwrite stored fields.
  const isPatch = parseRouteName(route).method === "PATCH";
  return (read) => {
    const value = read();
    if (strict(value)) {
      return { value: isPatch ? value : withDefaults(value, read, strict, allDefaults) };
    }
    if (isPatch) return violation(strict, part);
    // A required property can have a default.
    return defaults(value) ? { value } : violation(defaults, part);
  };
}

/**
 * Checks a path, a query or headers, and converts the fields that are invalid as strings.
 *
 * Ajv's conversion can also change a valid field, so it runs on a separate copy, `converted`.
 * `value` starts as it was sent, and takes one failing field at a time from that copy. If this
 * does not make it valid, the whole copy is used, provided that the copy is valid.
 */
function stringsCheck(part: RequestPart, compile: Compile): SchemaCheck {
  const strict = compile("strict");
  const allDefaults = compile("allDefaults");
  const conversion = compile("conversion");
  const convertedDefaults = compile("convertedDefaults");
  return (read) => {
    // The usual request is valid as it was sent, and so are its defaults.
    const plain = read();
    if (strict(plain) && allDefaults(plain)) return { value: plain };
    const converted = read() as Fields;
    // Ajv converts "Infinity" to a number, and then skips `maximum`.
    const isConvertible = convertedDefaults(converted) && strict(converted);
    const value = read() as Fields;
    if (!isConvertible) {
      // An invalid default may have stopped that pass. Converting a field twice would change it.
      const withoutDefaults = read() as Fields;
      conversion(withoutDefaults);
      for (const [name, sent] of Object.entries(value))
        if (isDeepStrictEqual(converted[name], sent)) converted[name] = withoutDefaults[name];
    }
    const sent = { ...value };
    const checked = (result: Fields): Checked => {
      const name = Object.keys(sent).find((each) => isMisread(sent[each], result[each]));
      if (name === undefined) return { value: result };
      return {
        violation: `${part}.${name} is blank, or an integer that a number cannot hold exactly`,
      };
    };
    while (!strict(value)) {
      const name = failedField(strict.errors!.at(-1)!);
      if (name !== undefined && Object.hasOwn(converted, name) && value[name] !== converted[name]) {
        value[name] = converted[name];
      } else return isConvertible ? checked(converted) : violation(strict, part);
    }
    const copy = (): Fields => ({ ...value });
    return checked(
      withDefaults(copy(), copy, strict, allDefaults, isConvertible && converted) as Fields,
    );
  };
}

/** Ajv converts blank text to 0, and rounds an integer above 2^53, which may be another ID. */
function isMisread(sent: unknown, converted: unknown): boolean {
  if (typeof converted === "string") return false;
  const texts = [sent].flat();
  return [converted].flat().some((number, at) => {
    if (typeof number !== "number" || typeof texts[at] !== "string") return false;
    const text = texts[at].trim();
    return (
      text === "" ||
      (/^[+-]?\d+$/.test(text) && (!Number.isFinite(number) || BigInt(text) !== BigInt(number)))
    );
  });
}

/**
 * Adds to a valid value the defaults that keep it valid.
 *
 * @param converted Replaces an invalid default such as "10" for an integer, but never `null`.
 */
function withDefaults(
  value: unknown,
  read: () => unknown,
  strict: Validator,
  allDefaults: Validator,
  converted: Fields | false = false,
): unknown {
  if (allDefaults(value)) return value;
  const original = read();
  // `value` now has all defaults. On the path of each error, the first property that was not sent
  // is a default that caused it.
  for (const { instancePath } of allDefaults.errors ?? []) {
    let [sent, filled] = [original, value] as [Fields, Fields];
    for (const name of pathSegments(instancePath)) {
      if (Object.hasOwn(sent, name)) {
        [sent, filled] = [sent[name], filled[name]] as [Fields, Fields];
        continue;
      }
      const isConverted = converted && filled === value && (filled[name] ?? null) !== null;
      if (isConverted) filled[name] = converted[name];
      else delete filled[name];
      break;
    }
  }
  return strict(value) ? value : original;
}

function compilerFor(purpose: keyof typeof PURPOSES, isDraft2020: boolean): Ajv {
  const key = `${purpose} ${isDraft2020}`;
  const known = compilers.get(key);
  if (known) return known;
  const options: Options = PURPOSES[purpose];
  const compiler = createAjv(options, isDraft2020 ? Ajv2020 : undefined);
  // With conversion, a string matches several branches. The strict validator has the last word.
  if (options.coerceTypes) {
    compiler.removeKeyword("oneOf").addKeyword({ keyword: "oneOf", macro: (anyOf) => ({ anyOf }) });
  }
  compilers.set(key, compiler);
  return compiler;
}

function failedField({ instancePath, params }: ErrorObject): string | undefined {
  return pathSegments(instancePath)[0] ?? params["missingProperty"];
}

/** Parses a JSON Pointer (RFC 6901). */
function pathSegments(pointer: string): string[] {
  const segments = pointer.split("/").slice(1);
  return segments.map((segment) => segment.replaceAll("~1", "/").replaceAll("~0", "~"));
}

function violation({ errors }: Validator, part: RequestPart): Checked {
  return { violation: describeSchemaErrors(errors ?? [], part) };
}
