/**
 * Serializes the state as a sequence of frames, without recursion and without holding the whole
 * encoding in memory. Containers are numbered and written in breadth-first order, so shared and
 * circular references survive. DESIGN.md describes the format.
 */
import { deserialize, serialize } from "node:v8";
import { ReplicationError } from "../../replication-error.ts";
import { copyLeaf, isObject, kindOf, setProperty } from "./value-kind.ts";

const TAG = {
  scalar: 0,
  reference: 1,
  end: 2,
  object: 3,
  array: 4,
  map: 5,
  set: 6,
  date: 7,
  bytes: 8,
};
/** A frame is complete after this many values, or about this many bytes of strings and arrays. */
const FRAME_VALUES = 8_192;
const FRAME_BYTES = 256 * 1024;

/** The state must not change until the iteration has finished. */
export function* encodeState(state: object): Generator<Uint8Array> {
  const objects: object[] = [];
  const ids = new Map<object, number>();
  let tags: number[] = [];
  let values: unknown[] = [];
  let bytes = 0;

  const write = (value: unknown): void => {
    if (typeof value === "string" || ArrayBuffer.isView(value)) bytes += (value as string).length;
    if (!isObject(value)) {
      tags.push(TAG.scalar);
      values.push(value);
    } else if (ids.has(value)) {
      tags.push(TAG.reference);
      values.push(ids.get(value));
    } else {
      ids.set(value, objects.push(value) - 1);
      const tag = TAG[kindOf(value)!];
      tags.push(tag);
      if (tag >= TAG.date) values.push(value);
    }
  };
  const takeFrame = (): Uint8Array => {
    const frame = serialize([Uint8Array.from(tags), values]);
    tags = [];
    values = [];
    bytes = 0;
    return frame;
  };

  write(state);
  for (const object of objects) {
    for (const value of contentsOf(object)) {
      write(value);
      if (tags.length >= FRAME_VALUES || bytes >= FRAME_BYTES) yield takeFrame();
    }
    if (tags.push(TAG.end) >= FRAME_VALUES) yield takeFrame();
  }
  yield takeFrame();
}

/** The elements of an array or Set, or the alternating keys and values of an object or Map. */
function contentsOf(object: object): Iterable<unknown> {
  const kind = kindOf(object);
  if (kind === "array" || kind === "set") return object as Iterable<unknown>;
  if (kind === "map") return alternating(object as Map<unknown, unknown>);
  if (kind !== "object") return [];
  const contents: unknown[] = [];
  for (const key of Object.keys(object)) contents.push(key, Reflect.get(object, key));
  return contents;
}

function* alternating(map: Map<unknown, unknown>): Generator {
  for (const [key, value] of map) {
    yield key;
    yield value;
  }
}

/** Rebuilds a state from the frames of `encodeState`. */
export class StateDecoder {
  readonly #objects: object[] = [];
  /** The number of the container that is being filled. */
  #filling = 0;
  #key: unknown;
  #hasKey = false;

  add(frame: Uint8Array): void {
    const [tags, values] = deserialize(frame) as [Uint8Array, unknown[]];
    let next = 0;
    for (const tag of tags) {
      if (tag === TAG.end) this.#filling++;
      else if (tag === TAG.scalar) this.#put(values[next++]);
      else if (tag === TAG.reference) this.#put(this.#objects[values[next++] as number]);
      else {
        const object = tag >= TAG.date ? copyLeaf(values[next++] as Date) : emptyContainer(tag);
        if (this.#objects.push(object) > 1) this.#put(object);
      }
    }
  }

  /** @throws {ReplicationError} `corrupt` if frames are missing. */
  finish(): object {
    const [root] = this.#objects;
    if (root && this.#filling === this.#objects.length) return root;
    throw new ReplicationError("corrupt", "the serialized state is incomplete");
  }

  #put(value: unknown): void {
    const container = this.#objects[this.#filling]!;
    if (Array.isArray(container)) container.push(value);
    else if (container instanceof Set) container.add(value);
    else {
      if (!this.#hasKey) this.#key = value;
      else if (container instanceof Map) container.set(this.#key, value);
      else setProperty(container, this.#key as string, value);
      this.#hasKey = !this.#hasKey;
    }
  }
}

function emptyContainer(tag: number): object {
  if (tag === TAG.object) return {};
  if (tag === TAG.array) return [];
  return tag === TAG.map ? new Map() : new Set();
}
