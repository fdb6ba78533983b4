import { Entries } from "@quorate/replication/internal";

/** Deep equality of plain data. An undefined property equals a missing one. */
export function isSame(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (typeof one !== "object" || typeof other !== "object" || !one || !other) return false;
  if (one instanceof Entries) return isSame([...one], other);
  if (other instanceof Entries) return isSame(one, [...other]);
  if (one instanceof Uint8Array && other instanceof Uint8Array)
    return Buffer.compare(one, other) === 0;
  return (
    Object.keys(one).every((key) => isSame(Reflect.get(one, key), Reflect.get(other, key))) &&
    Object.keys(other).every((key) => key in one || Reflect.get(other, key) === undefined)
  );
}
