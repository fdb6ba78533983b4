const MAX_OBJECT_BYTES = 128 * 1024;

/** Returns undefined unless the bytes are a JSON object of limited size. */
export function parseObject(bytes: Uint8Array): Record<string, unknown> | undefined {
  if (bytes.length > MAX_OBJECT_BYTES) return undefined;
  try {
    const value: unknown = JSON.parse(new TextDecoder().decode(bytes));
    return typeof value === "object" && value ? (value as Record<string, unknown>) : undefined;
  } catch {
    return undefined;
  }
}
