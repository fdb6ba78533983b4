import { QueueError } from "../queue-error.ts";
import { type Codec, json } from "./messages.ts";

/**
 * A schema of any library that implements [Standard Schema](https://standardschema.dev), such as
 * Zod, Valibot or ArkType. It must validate synchronously.
 */
export interface StandardSchema<Input = unknown, Output = Input> {
  readonly "~standard": {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => Validation<Output> | Promise<Validation<Output>>;
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type Validation<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | { readonly issues: readonly Issue[] };

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** The part of a Zod 4 schema that shows which values it takes. */
interface ZodSchema {
  readonly _zod?: {
    readonly def: {
      readonly type: string;
      readonly in?: ZodSchema;
      readonly innerType?: ZodSchema;
      readonly options?: readonly ZodSchema[];
    };
  };
}

const MAX_DESCRIBED_ISSUES = 5;
/** The kinds of Zod schemas that may accept a `Uint8Array`. `z.instanceof` is `custom`. */
const ZOD_BYTE_TYPES: ReadonlySet<string> = new Set(["any", "unknown", "custom", "transform"]);

/** Whether `value` is a Standard Schema that is not also a codec. */
export function isSchema(value: unknown): value is StandardSchema {
  const given: Partial<StandardSchema & Codec<unknown>> & ZodSchema = Object(value);
  if (typeof given["~standard"]?.validate !== "function") return false;
  const methods = [given.encode, given.decode].filter((each) => typeof each === "function");
  if (methods.length === 0) return true;
  // Every Zod schema has encode(data, params) and decode(data, params), which convert between its
  // input and its output. They make it a codec only if that input is bytes.
  const areZods = given["_zod"] !== undefined && methods.every(({ length }) => length === 2);
  return areZods && !mayTakeBytes(given);
}

function mayTakeBytes({ _zod: internals }: ZodSchema): boolean {
  if (!internals) return false;
  const { type, in: input, innerType, options = [] } = internals.def;
  const inner = input ?? innerType;
  return inner ? mayTakeBytes(inner) : ZOD_BYTE_TYPES.has(type) || options.some(mayTakeBytes);
}

/**
 * Stores the schema's input as JSON, and gives readers its output, so a transform is applied once.
 * A publisher validates the parsed JSON, because that is what readers will validate.
 */
export function schemaCodec(schema: StandardSchema): Codec<unknown> {
  const stored = json();
  return {
    encode(value) {
      const bytes = stored.encode(value);
      outputOf(schema, stored.decode(bytes));
      return bytes;
    },
    decode: (bytes) => outputOf(schema, stored.decode(bytes)),
  };
}

function outputOf(schema: StandardSchema, value: unknown): unknown {
  const result = schema["~standard"].validate(value);
  if ("then" in result) {
    result.then(undefined, () => {}); // Zod returns a rejected promise if a transform throws.
    const message =
      "the topic's schema returned a promise, because it is asynchronous or one of its functions " +
      "threw; make asynchronous checks before publish or in the handler";
    throw new QueueError("invalid-option", message);
  }
  if (!result.issues) return result.value;
  const { issues } = result;
  const described = Array.from(issues.slice(0, MAX_DESCRIBED_ISSUES), describeIssue);
  if (issues.length > described.length) described.push(`${issues.length - described.length} more`);
  const message = `the JSON does not match the topic's schema: ${described.join("; ")}`;
  throw new QueueError("invalid-option", message, { cause: issues });
}

function describeIssue({ message, path = [] }: Issue): string {
  const steps = Array.from(path, (segment) => {
    const key = typeof segment === "object" ? segment.key : segment;
    return typeof key === "number" ? `[${key}]` : `.${String(key)}`;
  });
  return `value${steps.join("")}: ${message}`;
}
