import { createHash } from "node:crypto";

/**
 * Returns a hash of everything that is reachable from `value` through properties, Maps and Sets.
 * Functions are ignored. Private fields count only in a bundle that exposes them.
 */
export function fingerprint(value: unknown): string {
  return createHash("sha1").update(describe(value, new Map())).digest("base64");
}

/** Whether this code was bundled with private fields as ordinary properties. */
export function seesPrivateFields(): boolean {
  class Probe {
    readonly #field = 0;

    get field(): number {
      return this.#field;
    }
  }
  return Object.keys(new Probe()).length > 0;
}

/** Instances of classes may refer to each other, so `instances` numbers those already described. */
function describe(value: unknown, instances: Map<object, number>): string {
  if (typeof value === "function") return "f";
  if (typeof value === "string") return `${value.length}"${value}`;
  if (typeof value !== "object" || value === null) return `${value as number}`;
  if (value instanceof Uint8Array) return `<${value.join()}>`;
  if (value instanceof ArrayBuffer) throw new Error("a state has a buffer without a view");
  if (Array.isArray(value)) return `[${describeAll(value, instances)}]`;
  if (value instanceof Map || value instanceof Set) return describe([...value], instances);
  if (value.constructor === Object) {
    return `{${Object.keys(value).join()}:${describeAll(Object.values(value), instances)}}`;
  }
  if (instances.has(value)) return `@${instances.get(value)}`;
  instances.set(value, instances.size);
  return `${value.constructor.name}(${describeAll(Object.values(value), instances)})`;
}

function describeAll(values: readonly unknown[], instances: Map<object, number>): string {
  let text = "";
  for (const value of values) text += `${describe(value, instances)},`;
  return text;
}
