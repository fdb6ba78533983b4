/** The paths through the plain objects of a `state` option, and what it has at each. */
import { isObject, kindOf } from "../state/value-kind.ts";

export type Path = readonly string[];

export interface Field {
  /** The kinds of value that `state` options have had here. Null and undefined have none. */
  readonly kinds: readonly string[];
  /** Whether the shape lists the properties of the object here. */
  readonly isOpen: boolean;
  /** The first initial value, if it is a short scalar. */
  readonly initial?: unknown;
}

/** By the JSON of each path. A parent precedes its properties. */
export type Shape = ReadonlyMap<string, Field>;

/**
 * The size of a shape, which one log entry must hold. That is about 2,000 paths. An object whose
 * properties do not fit, such as a large table of initial records, counts as one value.
 */
const MAX_CHARACTERS = 200_000;
const MAX_INITIAL_CHARACTERS = 40;
/** The size of a field, without its path. */
const FIELD_CHARACTERS = 80;

export function shapeOf(state: object): Shape {
  const shape = new Map<string, Field>();
  let room = MAX_CHARACTERS;
  // Breadth first, so that only deep paths are left out. The loop also visits what it appends.
  const queue: [path: Path, value: unknown][] = [[[], state]];
  for (const [path, value] of queue) {
    const key = JSON.stringify(path);
    const names = isPlainObject(value) ? Object.keys(value) : undefined;
    const needed =
      names?.reduce((sum, name) => sum + key.length + name.length + FIELD_CHARACTERS, 0) ??
      Infinity;
    const isOpen = needed <= room;
    const kind = describeKind(value);
    const isShort =
      typeof value === "string" ? value.length <= MAX_INITIAL_CHARACTERS : !isObject(value);
    shape.set(key, { kinds: kind ? [kind] : [], isOpen, ...(isShort && { initial: value }) });
    if (!isOpen) continue;
    room -= needed;
    for (const name of names!) queue.push([[...path, name], Reflect.get(value as object, name)]);
  }
  return shape;
}

/** Returns `recorded` with the paths and the kinds of `added`. */
export function mergeShapes(recorded: Shape | undefined, added: Shape): Shape {
  const merged = new Map(recorded);
  for (const [key, field] of added) {
    const old = merged.get(key) ?? field;
    const kinds = [...new Set([...old.kinds, ...field.kinds])];
    merged.set(key, { ...old, kinds, isOpen: old.isOpen || field.isOpen });
  }
  return merged;
}

export function coversShape(recorded: Shape | undefined, own: Shape): boolean {
  return own.entries().every(([key, { kinds }]) => {
    const old = recorded?.get(key);
    return old !== undefined && kinds.every((kind) => old.kinds.includes(kind));
  });
}

export function pathOf(key: string): Path {
  return JSON.parse(key) as Path;
}

/** Follows own properties of plain objects. Returns undefined where there is none. */
export function valueAtPath(root: unknown, path: Path): unknown {
  return path.reduce(
    (value, name) =>
      isPlainObject(value) && Object.hasOwn(value, name) ? Reflect.get(value, name) : undefined,
    root,
  );
}

export function isPlainObject(value: unknown): value is object {
  return isObject(value) && kindOf(value) === "object";
}

/** Returns a word such as `number` or `map`, and undefined for null and undefined. */
export function describeKind(value: unknown): string | undefined {
  if (value === null || value === undefined) return undefined;
  return isObject(value) ? kindOf(value) : typeof value;
}
