import { hash } from "node:crypto";
import { BoundedLog, Entries, EntrySlab } from "@quorate/replication/internal";

/** The fields of a `BoundedLog` come before those of its subclass. */
const LOG_FIELDS = Object.keys(new BoundedLog()).length;

/**
 * Returns a hash of everything that is reachable from `value` through properties, Maps and Sets.
 * Functions are ignored. Private fields count only in a bundle that exposes them.
 * Entries count by their contents, and not by their places in memory.
 */
export function fingerprint(value: unknown): string {
  return hash("sha1", describe(value, new Map()), "base64");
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
  if (value instanceof Entries) return describe([...value], instances);
  if (value instanceof EntrySlab) return "slab";
  if (value instanceof Map || value instanceof Set) return describe([...value], instances);
  if ("bytes" in value && "start" in value && "end" in value) {
    const { bytes, start, end, ...rest } = value as {
      bytes: Uint8Array;
      start: number;
      end: number;
    };
    return describe([bytes.subarray(start, end), rest], instances);
  }
  if (value.constructor === Object) {
    return `{${Object.keys(value).join()}:${describeAll(Object.values(value), instances)}}`;
  }
  if (instances.has(value)) return `@${instances.get(value)}`;
  instances.set(value, instances.size);
  return `${value.constructor.name}(${describeAll(fieldsOf(value), instances)})`;
}

function fieldsOf(instance: object): unknown[] {
  if (!(instance instanceof BoundedLog)) return Object.values(instance);
  const { base, firstIndex, lastIndex, firstInMemory } = instance;
  const entries = Array.from({ length: lastIndex + 1 - firstIndex }, (_, at) => {
    const index = firstIndex + at;
    return instance.entryAt(index) ?? [instance.termAt(index), instance.sizeAt(index)];
  });
  return [base, firstInMemory, entries, Object.values(instance).slice(LOG_FIELDS)];
}

function describeAll(values: readonly unknown[], instances: Map<object, number>): string {
  let text = "";
  for (const value of values) text += `${describe(value, instances)},`;
  return text;
}
