import { isUtf8 } from "node:buffer";
import { asBuffer } from "../packing.ts";

/** Returns a value as text for JSON output, and also in Base64 if it is not valid UTF-8. */
export function valueFields(bytes: Uint8Array | null): {
  readonly value: string | null;
  readonly valueBase64?: string;
} {
  if (!bytes) return { value: null };
  const buffer = asBuffer(bytes);
  const value = buffer.toString();
  return isUtf8(buffer) ? { value } : { value, valueBase64: buffer.toString("base64") };
}
