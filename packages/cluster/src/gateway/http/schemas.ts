import { emitWarning } from "@quorate/runtime";
import { Ajv, type ErrorObject, type Options } from "ajv";
import { Ajv2020 } from "ajv/dist/2020.js";
import formats from "ajv-formats";

export type RequestPart = "params" | "query" | "headers" | "body";

/** Returns a description of the first violation, if there is one. */
export type SchemaCheck = (value: unknown) => string | undefined;

/**
 * A JSON Schema compiler that never coerces types, applies defaults or removes properties.
 *
 * @internal
 */
export const ajv: Ajv = createAjv(Ajv);

/** Reports the defaults that Ajv cannot apply, such as those inside `anyOf`. */
const DEFAULTS: Options = {
  useDefaults: true,
  strictSchema: "log",
  strictTypes: false,
  strictTuples: false,
  logger: {
    log: () => {},
    error: () => {},
    warn: (message) => emitWarning("QUORATE_SCHEMA", `in a route's schema, ${String(message)}`),
  },
};
const compilers = new Map<string, Ajv>();

function createAjv(Compiler: typeof Ajv, options: Options = {}): Ajv {
  // `verbose` adds the failing schema to each error. `example` is an OpenAPI annotation.
  const common = { verbose: true, allowUnionTypes: true, keywords: ["example"] };
  const compiler = new Compiler({ ...common, ...options });
  formats.default(compiler);
  return compiler;
}

/**
 * Compiles a schema of draft 7 or 2020-12. Its check adds defaults to the value, and converts the
 * strings of a path, a query or headers to the declared types.
 */
export function compileSchema(part: RequestPart, given: object): SchemaCheck {
  const schema = part === "headers" ? headerSchema(given) : given;
  const isDraft2020 = String(Reflect.get(Object(schema), "$schema")).includes("/2020-12/");
  const compile = (purpose: string, options?: Options): ReturnType<Ajv["compile"]> => {
    const key = `${purpose} ${isDraft2020}`;
    if (!compilers.has(key)) compilers.set(key, createAjv(isDraft2020 ? Ajv2020 : Ajv, options));
    return compilers.get(key)!.compile(schema);
  };
  // This also rejects unknown keywords, which the lenient compilers would only report.
  const strict = isDraft2020 ? compile("strict") : ajv.compile(schema);
  const passes =
    part === "body"
      ? [compile("defaults", DEFAULTS)]
      : // Ajv converts "Infinity" to a number, and then skips `maximum`.
        [compile("strings", { ...DEFAULTS, coerceTypes: "array" }), strict];
  return (value) => {
    const failed = passes.find((isValid) => !isValid(value));
    return failed && describeSchemaErrors(failed.errors ?? [], part);
  };
}

/**
 * Describes the first validation error for a client, such as `body.items must be array`. A failed
 * `pattern` is described by its schema's `description`, never by the regular expression.
 *
 * @param subject The name of the validated value, such as `body`.
 * @internal
 */
export function describeSchemaErrors(errors: readonly ErrorObject[], subject: string): string {
  const [first] = errors;
  if (!first) return `${subject} is invalid`;
  return `${subject}${first.instancePath.replaceAll("/", ".")} ${describeError(first)}`;
}

function describeError({ keyword, params, message, parentSchema }: ErrorObject): string {
  switch (keyword) {
    case "additionalProperties":
      return `${message}: ${params["additionalProperty"]}`;
    case "enum":
      return `${message}: ${(params["allowedValues"] as unknown[]).map((value) => JSON.stringify(value)).join(", ")}`;
    case "pattern": {
      const expected = parentSchema?.["description"] ?? describePattern(params["pattern"]);
      return `has an invalid format${expected ? `; expected ${expected}` : ""}`;
    }
    default:
      return message ?? "is invalid";
  }
}

/** Describes a pattern that repeats one character class, which is the usual form of an id. */
function describePattern(pattern: string): string | undefined {
  const [, members, count] = /^\^\[([^\]^]+)\](\+|\{\d+(?:,\d+)?\})\$$/.exec(pattern) ?? [];
  if (members === undefined || count === undefined) return undefined;
  const expanded = members.replaceAll("\\w", "A-Za-z0-9_").replaceAll("\\d", "0-9");
  if (/\\[A-Za-z]/.test(expanded)) return undefined;
  const characters = expanded.replaceAll("\\", "").match(/\w-\w|./g) ?? [];
  const length = count === "+" ? "1 or more" : count.slice(1, -1).replace(",", " to ");
  return `${length} of these characters: ${characters.join(" ")}`;
}

/**
 * Adapts a schema to HTTP headers. Node.js reports their names in lower case, and every client and
 * proxy adds some, so `additionalProperties` is ignored.
 */
function headerSchema(schema: object): object {
  const { properties, required, additionalProperties: _, ...rest } = schema as ObjectSchema;
  const entries = Object.entries(properties ?? {});
  return {
    ...rest,
    ...(properties && {
      properties: Object.fromEntries(entries.map(([name, rule]) => [name.toLowerCase(), rule])),
    }),
    ...(required && { required: required.map((name) => name.toLowerCase()) }),
  };
}

interface ObjectSchema {
  readonly properties?: Readonly<Record<string, unknown>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: unknown;
}
