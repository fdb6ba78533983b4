/** The names of the fields that are never logged. */
const SECRETS: readonly string[] = [
  "authorization",
  "cookie",
  "key",
  "password",
  "secret",
  "token",
];
const CENSOR = "[secret]";
const SECRET_FIELD = new RegExp(`"(${SECRETS.join("|")})":`, "i");

/** Replaces the values of secret fields in a JSON text, at any depth and in any letter case. */
export function redactJson(json: string): string {
  if (!SECRET_FIELD.test(json)) return json;
  return JSON.stringify(
    JSON.parse(json, (name: string, value: unknown, context?: { readonly source?: string }) => {
      if (SECRETS.includes(name.toLowerCase())) return CENSOR;
      // A logged bigint must keep its digits.
      return typeof value === "number" ? JSON.rawJSON(context!.source!) : value;
    }),
  );
}

/**
 * Copies an application's error without its secrets. Of nested objects, only errors
 * remain, because an HTTP client attaches its whole request, with the credentials.
 */
export function redactError(error: Error, seen: Set<Error> = new Set()): Error {
  seen.add(error);
  const isNewError = (value: unknown): value is Error => value instanceof Error && !seen.has(value);
  const copy = new Error(error.message);
  // pino logs the class's name. Its prototype is left out, because a `toJSON` needs the original.
  Object.defineProperty(copy, "constructor", { value: error.constructor });
  for (const name of new Set(["name", "stack", ...Object.getOwnPropertyNames(error)])) {
    let value: unknown = Reflect.get(error, name);
    if (SECRETS.includes(name.toLowerCase())) value = CENSOR;
    else if (isNewError(value)) value = redactError(value, seen);
    else if (Array.isArray(value) && value.every(isNewError))
      value = value.map((each) => redactError(each, seen));
    else if (Object(value) === value) continue;
    const enumerable = Object.prototype.propertyIsEnumerable.call(error, name);
    Object.defineProperty(copy, name, { value, enumerable, writable: true, configurable: true });
  }
  return copy;
}
