import { describeValue } from "@quorate/runtime/options/internal";
import { isObject, kindOf } from "./value-kind.ts";

/**
 * Follows the keys of objects, Maps and Sets, and the indices of arrays. A key of a Map or a Set is
 * tried as a string, and then as the number, bigint or boolean that it spells. `keys` are those found.
 */
export function valueAt(
  state: object,
  path: readonly string[],
): { value: unknown; keys: unknown[] } | { missing: string } {
  let value: unknown = state;
  const keys: unknown[] = [];
  for (const [at, key] of path.entries()) {
    const child = isObject(value) ? childOf(value, key) : undefined;
    if (!child) {
      const parent = at === 0 ? "the state" : describeValue(path.slice(0, at).join("."));
      return { missing: `${parent} has no key ${describeValue(key)}` };
    }
    value = child.value;
    keys.push(child.key);
  }
  return { value, keys };
}

function childOf(parent: object, key: string): { key: unknown; value: unknown } | undefined {
  const kind = kindOf(parent);
  if (kind === "object" || kind === "array")
    return Object.hasOwn(parent, key) ? { key, value: Reflect.get(parent, key) } : undefined;
  if (kind !== "map" && kind !== "set") return undefined;
  const keys: unknown[] = [key];
  if (String(Number(key)) === key) keys.push(Number(key));
  if (/^-?\d+n?$/.test(key)) keys.push(BigInt(key.replace("n", "")));
  if (key === "true" || key === "false") keys.push(key === "true");
  const map = parent as Map<unknown, unknown>;
  const found = keys.find((each) => map.has(each));
  if (found === undefined) return undefined;
  return { key: found, value: kind === "map" ? map.get(found) : found };
}
