/** Work on a whole state, done in slices so that it does not block the node. */
import { type Clock, pause } from "@quorate/runtime";
import { copyContents, type FrozenState } from "./frozen-state.ts";
import { contentBytes } from "./object-bytes.ts";
import { referenceCounts } from "./object-facts.ts";
import { encodeState, StateDecoder } from "./state-codec.ts";
import { Size, sizeOfState } from "./state-size.ts";
import { isObject, isScalar, kindOf } from "./value-kind.ts";

/** Each is about 20 ms of work. */
const SLICE = { bytes: 1024 * 1024, values: 100_000 };

/** Same as `encodeState`. The state must not change meanwhile, unless it is frozen. */
export async function* encodeInSlices(
  clock: Clock,
  state: object,
  frozen?: FrozenState,
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for (const frame of encodeState(state, frozen)) {
    yield frame;
    if ((bytes += frame.length) < SLICE.bytes) continue;
    bytes = 0;
    await pause(clock, 0);
  }
}

export async function copyInSlices(
  clock: Clock,
  state: object,
  frozen: FrozenState,
): Promise<object> {
  const decoder = new StateDecoder();
  for await (const frame of encodeInSlices(clock, state, frozen)) decoder.add(frame);
  return decoder.finish();
}

/** Corrects the recorded size of a state that has just been frozen. */
export async function measureInSlices(
  clock: Clock,
  state: object,
  frozen: FrozenState,
): Promise<void> {
  const size = sizeOfState(state);
  const error = new Size().add(size, -1);
  size.needsScan = false;
  const shared = new Set([state]);
  const unvisited = [state];
  let count = 0;
  for (let object = unvisited.pop(); object; object = unvisited.pop()) {
    const contents = frozen.contentsOf(object);
    error.bytes += contentBytes(object, contents);
    error.objects++;
    for (const value of contents.values) {
      if (!isObject(value) || shared.has(value)) continue;
      if (referenceCounts.has(value)) shared.add(value);
      unvisited.push(value);
    }
    if ((count += contents.values.length + 1) < SLICE.values) continue;
    count = 0;
    await pause(clock, 0);
  }
  size.add(error);
}

/**
 * Whether the value can serve as the state without a copy. Unlike `copyState`, it copies nothing
 * and names no cause.
 *
 * @param mayBeFrozen Whether non-extensible objects, as from `Object.freeze`, are accepted.
 */
export async function isStorableState(
  clock: Clock,
  state: unknown,
  mayBeFrozen: boolean,
): Promise<boolean> {
  if (!isObject(state) || ["date", "bytes"].includes(kindOf(state) ?? "")) return false;
  const objects = new Set([state]);
  let count = 0;
  for (const object of objects) {
    const kind = kindOf(object);
    const hasGetter = (key: string): boolean => !!Object.getOwnPropertyDescriptor(object, key)?.get;
    if (!kind || (kind === "object" && Object.keys(object).some(hasGetter))) return false;
    if (!mayBeFrozen && !Object.isExtensible(object)) return false;
    const { keys = [], values } = copyContents(object);
    if (!(kind === "set" ? values : keys).every(isScalar)) return false;
    for (const value of values) {
      if (isObject(value)) objects.add(value);
      else if (!isScalar(value)) return false;
    }
    if ((count += values.length + 1) < SLICE.values) continue;
    count = 0;
    await pause(clock, 0);
  }
  return true;
}
