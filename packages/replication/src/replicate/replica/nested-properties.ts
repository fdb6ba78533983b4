/** Compares the shape of a `state` option with the shape that replicas have recorded. */
import { describeValue } from "@quorate/runtime/options/internal";
import type { Program } from "../definition/definition.ts";
import {
  describeKind,
  isPlainObject,
  type Path,
  pathOf,
  type Shape,
  valueAtPath,
} from "../definition/shape.ts";
import { deepCopy } from "../state/value-copier.ts";
import { kindOf, setProperty } from "../state/value-kind.ts";

/** Matches an ID, a date or a time, and few names of fields. */
const GENERATED_KEY = /^(?=.*\d).{7}/;

/**
 * Returns the paths below the top level that no node has declared, and that the state lacks. Without
 * `recorded`, they may just as well have been deleted.
 */
export function missingPaths(program: Program, state: object, recorded: Shape | undefined): Path[] {
  const omitted = recorded?.keys().filter((key) => !program.shape.has(key)) ?? [];
  const omittedForms = new Set(Array.from(omitted, (key) => generatedForm(pathOf(key))));
  const isNew = (path: Path): boolean => {
    // An initial record with a computed key has another key at each start, and is still the same.
    const form = generatedForm(path);
    if (form !== undefined && omittedForms.has(form)) return false;
    const parentPath = path.slice(0, -1);
    const parent = valueAtPath(state, parentPath);
    if (!isPlainObject(parent) || Object.hasOwn(parent, path.at(-1)!)) return false;
    const field = recorded?.get(JSON.stringify(parentPath));
    // The properties of an object that was too large to be recorded are not known either.
    return !field || field.isOpen || !field.kinds.includes("object");
  };
  const unrecorded = program.shape.keys().filter((key) => !recorded?.has(key));
  return Array.from(unrecorded, pathOf).filter((path) => path.length > 1 && isNew(path));
}

/** Returns the same text for the keys of one object that one generator may have made. */
function generatedForm(path: Path): string | undefined {
  const key = path.at(-1)!;
  return GENERATED_KEY.test(key) ? JSON.stringify([...path.slice(0, -1), key.length]) : undefined;
}

/** Gives `state`, or a view of it, the initial values at these paths. */
export function addInitialValues(program: Program, state: object, paths: readonly Path[]): void {
  for (const path of paths) {
    const parent = path.slice(0, -1).reduce((object, name) => Reflect.get(object, name), state);
    setProperty(parent, path.at(-1)!, deepCopy(valueAtPath(program.state, path)));
  }
}

/** Describes a property that has a new kind in the `state` option, and still an old one in `state`. */
export function describeChangedKind(
  program: Program,
  state: object,
  recorded: Shape | undefined,
): string | undefined {
  for (const [
    key,
    {
      kinds: [kind],
    },
  ] of program.shape) {
    const kinds = recorded?.get(key)?.kinds ?? [];
    if (kind === undefined || kinds.includes(kind)) continue;
    const path = pathOf(key);
    const stored = describeKind(valueAtPath(state, path));
    if (stored === undefined || !kinds.includes(stored)) continue;
    return `${describePath(path)} has the type ${kind} in the state option, but ${stored} in the stored state`;
  }
  return undefined;
}

/** Whether the value at `path` is neither empty nor as it was declared. */
export function holdsData(value: unknown, path: Path, recorded: Shape | undefined): boolean {
  const field = recorded?.get(JSON.stringify(path));
  if (typeof value !== "object" || value === null)
    return field && "initial" in field ? !Object.is(value, field.initial) : !!value;
  if (kindOf(value) !== "object") {
    const { size, length } = value as { size?: number; length?: number };
    return (size ?? length) !== 0;
  }
  for (const name in value) {
    const inner = [...path, name];
    if (!recorded?.has(JSON.stringify(inner))) return true;
    if (holdsData(Reflect.get(value, name), inner, recorded)) return true;
  }
  return false;
}

/** Returns the shape of a migrated state, in which the program's kinds replace the recorded ones. */
export function migratedShape(program: Program, state: object, recorded: Shape): Shape {
  const shape = new Map(recorded);
  for (const [key, field] of recorded) {
    const own = program.shape.get(key);
    if (own) shape.set(key, { ...field, kinds: own.kinds });
    // A later version may declare a property again that this one has dropped.
    else if (valueAtPath(state, pathOf(key)) === undefined) shape.delete(key);
  }
  return shape;
}

export function describePath(path: Path): string {
  return path.length === 0 ? "the state" : describeValue(path.join("."));
}
