const MAX_PRINTED_CHARACTERS = 60;

/**
 * Formats any value for an error message, and never throws. Long values are truncated. Objects are
 * described by kind only, because their contents may include secrets.
 */
export function describeValue(value: unknown): string {
  if (typeof value === "object" || typeof value === "function") return describeKind(value);
  const primitive = value as string | number | bigint | boolean | symbol | undefined;
  const text = typeof primitive === "bigint" ? `${primitive}n` : String(primitive);
  const start = text.slice(0, MAX_PRINTED_CHARACTERS);
  const printed = typeof value === "string" ? JSON.stringify(start) : start;
  return start === text ? printed : `${printed}... (${text.length} characters)`;
}

/** Names the type of a value without revealing the value. Never throws. */
export function describeKind(value: unknown): string {
  if (value === undefined || value === null) return String(value);
  if (typeof value !== "object") return `a ${typeof value}`;
  try {
    if (Array.isArray(value)) return `an array of length ${value.length}`;
    const tag = Object.prototype.toString.call(value).slice("[object ".length, -1);
    if (tag === "Object") return "an object";
    const kind = `${/^[AEIO]/.test(tag) ? "an" : "a"} ${tag.slice(0, MAX_PRINTED_CHARACTERS)}`;
    return ArrayBuffer.isView(value) ? `${kind} of ${value.byteLength} bytes` : kind;
  } catch {
    // A revoked proxy, or a getter that throws.
    return "an object";
  }
}

/** Returns the message of a thrown value, whatever was thrown. Never throws. */
export function messageOf(thrown: unknown): string {
  try {
    // Errors from another realm, such as a Jest sandbox, are not instances of `Error`.
    const message = (thrown as Partial<Error> | null | undefined)?.message ?? thrown;
    if (typeof message === "string" && message !== "") return message;
  } catch {
    // The value has a getter that throws, or is a revoked proxy.
  }
  return describeValue(thrown);
}
