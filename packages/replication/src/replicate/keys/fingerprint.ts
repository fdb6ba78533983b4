import { hash } from "node:crypto";
import { copyContents } from "../state/frozen-state.ts";
import { isObject, kindOf } from "../state/value-kind.ts";

/** Characters of base64, which hold 132 bits. */
const LENGTH = 22;

/**
 * Hashes a storable value. Keys store the result, so it must stay the same in every release.
 *
 * A caller may rebuild its arguments for a retry, for example from JSON. The hash therefore ignores
 * the order of properties and of the entries of Maps and Sets, whether equal objects are shared, and
 * whether bytes are a Buffer.
 */
export function fingerprintOf(root: object): string {
  /** An object whose contents are still being hashed is empty here, which ends a cycle. */
  const hashes = new Map<object, string>();
  const textOf = (value: unknown): string => {
    if (isObject(value)) return `#${hashes.get(value)}`;
    if (typeof value === "bigint") return `${value}n`;
    return typeof value === "string" ? JSON.stringify(value) : String(value);
  };
  const stack: [object: object, hasHashedContents: boolean][] = [[root, false]];
  while (stack.length > 0) {
    const [object, hasHashedContents] = stack.pop()!;
    if (hasHashedContents) hashes.set(object, hash("sha256", describe(object, textOf), "base64"));
    else if (!hashes.has(object)) {
      hashes.set(object, "");
      stack.push([object, true]);
      for (const value of copyContents(object).values)
        if (isObject(value)) stack.push([value, false]);
    }
  }
  // A slice would keep the whole string alive.
  return Buffer.from(hashes.get(root)!).toString("latin1", 0, LENGTH);
}

function describe(object: object, textOf: (value: unknown) => string): string {
  const kind = kindOf(object);
  if (kind === "date") return `date:${(object as Date).getTime()}`;
  if (kind === "bytes") return `bytes:${hash("sha256", object as Uint8Array, "base64")}`;
  const { keys, values } = copyContents(object);
  const items = values.map((value, at) => (keys ? `${textOf(keys[at])}=` : "") + textOf(value));
  return `${kind}:${(kind === "array" ? items : items.toSorted()).join(",")}`;
}
