import { entryBytes } from "../state/object-bytes.ts";
import { measure, Size } from "../state/state-size.ts";
import { isObject } from "../state/value-kind.ts";

/** The timer itself, and its places in a heap and a Map. */
const TIMER_BYTES = 160;

/** Returns what a pending or a failed timer counts toward the quota. */
export function sizeOfTimer(name: string, args: readonly unknown[]): Size {
  const hasObjects = args.some(isObject);
  const size = hasObjects ? measure(args) : new Size();
  if (!hasObjects) size.addObject(args);
  size.bytes += TIMER_BYTES + entryBytes("map", name, undefined);
  size.objects++;
  return size;
}
