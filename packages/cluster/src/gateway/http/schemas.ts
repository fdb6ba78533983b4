import { Ajv, type ErrorObject, type Options } from "ajv";
import formats from "ajv-formats";

/** A JSON Schema compiler that never coerces types, applies defaults or removes properties. */
export const ajv: Ajv = createAjv({});

export function createAjv(options: Options, Compiler: typeof Ajv = Ajv): Ajv {
  // `verbose` adds the failing schema to each error. `example` is an OpenAPI annotation.
  const common = { verbose: true, allowUnionTypes: true, keywords: ["example"] };
  const compiler = new Compiler({ ...common, ...options });
  formats.default(compiler);
  return compiler;
}

/**
 * Describes the first validation error for a client, such as `body.items must be array`. A failed
 * `pattern` is described by its schema's `description`, never by the regular expression.
 *
 * @param subject The name of the validated value, such as `body`.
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
export function headerSchema(schema: object): object {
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
