/** Converts the error of an action or a query to storable values, and back. */
import { messageOf } from "@quorate/runtime/options/internal";
import { ReplicationError, type ReplicationErrorCode } from "../../replication-error.ts";
import { ValueCopier } from "../state/value-copier.ts";

/** An error in the form in which a node sends it to a client. */
export interface SentError {
  readonly name: string;
  readonly message: string;
  readonly code: unknown;
  /** Set if the error has the name of a `ReplicationError`, but not its class. */
  readonly isPlain?: true;
  readonly stack?: string;
  readonly fields?: readonly SentField[];
}

type FieldValue =
  | { readonly value: unknown }
  | { readonly error: SentError }
  | { readonly errors: readonly SentError[] };
type SentField = FieldValue & { readonly key: string };

/** The function that threw. */
export interface ErrorOrigin {
  readonly kind: "action" | "query";
  readonly name: string;
}

/** Estimated size of an error's stack, fields and causes: a call's share of a full batch's reply. */
const MAX_DETAIL_BYTES = 64 * 1024;
/** A longer stack loses its middle, which leaves room for the fields. */
const MAX_STACK_LENGTH = MAX_DETAIL_BYTES / 8;

export function isError(value: unknown): value is Error {
  return Error.isError(value) || attempt(() => value instanceof Error) === true;
}

/** Returns the parts of an error that are always sent. */
export function summarizeError(error: Error): SentError {
  const name = attempt(() => String(error.name as unknown)) ?? "Error";
  const code = attempt((): unknown => Reflect.get(error, "code"));
  return {
    name,
    message: messageOf(error),
    code: typeof code === "string" || typeof code === "number" ? code : undefined,
    ...(name === "ReplicationError" && !(error instanceof ReplicationError) && { isPlain: true }),
  };
}

/** Adds the stack, and each field that is storable and fits. */
export function detailError(root: Error): SentError {
  let room = MAX_DETAIL_BYTES;
  const take = <T>(value: T): T => {
    const copier = new ValueCopier();
    const copy = copier.copy(value, "a field");
    if (copier.bytes > room) throw new RangeError("the field is too large");
    room -= copier.bytes;
    return copy;
  };
  const valueOf = (value: unknown, path: readonly Error[]): FieldValue => {
    const nested = (error: Error): SentError => {
      if (path.includes(error)) throw new RangeError("the error contains itself");
      return { ...take(summarizeError(error)), ...detailsOf(error, [...path, error]) };
    };
    if (isError(value)) return { error: nested(value) };
    if (Array.isArray(value) && value.every(isError)) return { errors: Array.from(value, nested) };
    return { value: take(value) };
  };
  const detailsOf = (error: Error, path: readonly Error[]): Partial<SentError> => {
    const stack = attempt(() => typeof error.stack === "string" && take(shorten(error.stack)));
    // The causes come last, so that a long chain cannot displace the error's own fields.
    const keys = [...new Set([...Object.keys(error), "cause", "errors"])].filter(isFieldName);
    const fields = keys.flatMap((key) => {
      const property = Object.getOwnPropertyDescriptor(error, key);
      if (!property || !("value" in property)) return [];
      return attempt(() => ({ ...take({ key }), ...valueOf(property.value, path) })) ?? [];
    });
    return { ...(stack && { stack }), fields };
  };
  return { ...summarizeError(root), ...attempt(() => detailsOf(root, [root])) };
}

/** Builds the error with which a client's call rejects. */
export function reviveError(sent: SentError, { kind, name }: ErrorOrigin): Error {
  const error = revive(sent);
  error.stack = `${error.stack}\n    at ${kind} ${JSON.stringify(name)} (replicated state)`;
  if (!Object.hasOwn(error, kind)) define(error, kind, name);
  return error;
}

function revive({ name, message, code, isPlain, stack, fields = [] }: SentError): Error {
  const error =
    name === "ReplicationError" && !isPlain
      ? new ReplicationError(code as ReplicationErrorCode, message)
      : Object.assign(new Error(message), { name }, code === undefined ? {} : { code });
  error.stack = stack ?? `${name}: ${message}`;
  for (const field of fields) define(error, field.key, reviveField(field));
  return error;
}

function reviveField(field: FieldValue): unknown {
  if ("error" in field) return revive(field.error);
  return "errors" in field ? field.errors.map(revive) : field.value;
}

/** The field is not enumerable, because programs pass errors on to their users as JSON. */
function define(error: Error, key: string, value: unknown): void {
  Object.defineProperty(error, key, { value, writable: true, configurable: true });
}

/** A field must not hide what every error has, such as `toString` and `__proto__`. */
function isFieldName(key: string): boolean {
  return key !== "stack" && key !== "code" && !(key in Error.prototype);
}

function shorten(stack: string): string {
  if (stack.length <= MAX_STACK_LENGTH) return stack;
  return `${stack.slice(0, MAX_STACK_LENGTH / 2)} ... ${stack.slice(-MAX_STACK_LENGTH / 2)}`;
}

function attempt<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}
