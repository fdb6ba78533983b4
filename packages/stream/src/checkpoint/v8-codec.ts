import { isDataView, isMap, isSet } from "node:util/types";
import { DefaultDeserializer, deserialize, serialize } from "node:v8";
import { hasMethods } from "../core/state/has-methods.ts";
import type { StateCodec } from "../core/state/layer.ts";
import { isObject } from "../core/state/shared-objects.ts";

/** Encodes state in V8's structured clone format: plain data, maps, sets, dates and bytes. */
export const v8Codec: StateCodec = {
  encode: (value) => serialize(value),
  decode(bytes) {
    // Bun has no working `Deserializer`, and its `deserialize` already copies typed arrays.
    if (!("_readHostObject" in DefaultDeserializer.prototype)) return deserialize(bytes);
    const deserializer = new CopyingDeserializer(bytes);
    deserializer.readHeader();
    return deserializer.readValue();
  },
  unfit(value) {
    if (!isObject(value)) return undefined;
    untrackedLeft = MAX_UNTRACKED_OBJECTS;
    try {
      return findLoss(value, 0);
    } finally {
      visited = undefined;
    }
  },
};

/** The hook that reads typed arrays. Node.js documents it, but its types omit it. */
const BaseDeserializer = DefaultDeserializer as unknown as new (
  bytes: Uint8Array,
) => DefaultDeserializer & { _readHostObject(): ArrayBufferView };

/**
 * Node.js decodes a typed array as a view of the input. Modifying restored state in place would
 * then modify the checkpoint that it came from, so each array gets its own memory.
 */
class CopyingDeserializer extends BaseDeserializer {
  override _readHostObject(): ArrayBufferView {
    // oxlint-disable-next-line no-underscore-dangle -- Node.js defines this name.
    const view = super._readHostObject();
    if (Buffer.isBuffer(view)) return Buffer.from(view);
    if (!isDataView(view)) return (view as Uint8Array).slice();
    return new DataView(view.buffer.slice(view.byteOffset, view.byteOffset + view.byteLength));
  }
}

/**
 * Most values are small trees, which are faster to scan without tracking visited objects. Tracking
 * starts beyond either limit, so that the scan of a cyclic value terminates.
 */
const MAX_UNTRACKED_OBJECTS = 10_000;
const MAX_UNTRACKED_DEPTH = 64;
/** V8 encodes values that are nested deeper than it can decode, which is about 2,000 levels. */
const MAX_DEPTH = 1_000;
let untrackedLeft = 0;
let visited: Set<object> | undefined;

/** Describes the first object that would not be restored. The loops are separate for speed. */
function findLoss(value: object, depth: number): string | undefined {
  if (untrackedLeft-- <= 0 || depth > MAX_UNTRACKED_DEPTH) {
    untrackedLeft = 0;
    visited ??= new Set();
    if (visited.has(value)) return undefined;
    visited.add(value);
    if (depth >= MAX_DEPTH) return `it is nested more than ${MAX_DEPTH} levels deep`;
  }
  // Reading `constructor` is faster than `Object.getPrototypeOf`.
  const isPlain = value.constructor === Object || value.constructor === Array;
  let loss = isPlain ? undefined : ownLoss(value);
  if (loss) return loss;
  const next = depth + 1;
  if (Array.isArray(value)) {
    for (const one of value) if (isObject(one) && (loss = findLoss(one, next))) return loss;
  } else if (isMap(value)) {
    for (const one of value.values())
      if (isObject(one) && (loss = findLoss(one, next))) return loss;
    for (const one of value.keys()) if (isObject(one) && (loss = findLoss(one, next))) return loss;
  } else if (isSet(value)) {
    for (const one of value) if (isObject(one) && (loss = findLoss(one, next))) return loss;
  } else if (!ArrayBuffer.isView(value)) {
    for (const name in value) {
      const one: unknown = value[name as never];
      if (isObject(one) && (loss = findLoss(one, next))) return loss;
    }
  }
  return undefined;
}

function ownLoss(value: object): string | undefined {
  const prototype: object | null = Object.getPrototypeOf(value);
  if (!prototype || !hasMethods(prototype)) return undefined;
  const { name } = prototype.constructor;
  return `an instance of ${name} would lose its methods in a checkpoint; store plain data`;
}
