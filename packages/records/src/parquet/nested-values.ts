/** Assembles lists, maps and structs from the values and levels of their leaves. */
import type { SchemaTree } from "hyparquet";
import { collectionOf } from "./collections.ts";
import type { Entries } from "./leaf-cursor.ts";

/** The entries of whole rows, with the positions of the next entry and the next value. */
interface Leaf extends Entries {
  entry: number;
  value: number;
}

/**
 * The number of optional or repeated nodes (`definition`) and of repeated nodes (`repetition`) on
 * the path to a node, itself included. An entry with a lower definition level means that the node
 * is absent. One with a repeated node's own repetition level continues that node's list.
 */
interface Levels {
  readonly definition: number;
  readonly repetition: number;
}

/** Reads consecutive occurrences of one node of the schema. */
interface Reader {
  readonly leaves: readonly Leaf[];
  readonly read: () => unknown;
}

/** Returns the entries of a leaf, with one element for each page that they are on. */
type EntriesOf = (leaf: SchemaTree) => readonly Entries[];

/** Returns the value of a top-level column in each of `rows` rows. */
export function nestedValues(column: SchemaTree, rows: number, entriesOf: EntriesOf): unknown[] {
  const { read } = fieldReader(column, { definition: 0, repetition: 0 }, entriesOf);
  return Array.from({ length: rows }, read);
}

/** Applies the node's repetition type to the values of `readerOf`. */
function fieldReader(
  node: SchemaTree,
  parent: Levels,
  entriesOf: EntriesOf,
  readerOf: typeof valueReader = valueReader,
): Reader {
  const kind = node.element.repetition_type;
  if (kind === "REQUIRED") return readerOf(node, parent, entriesOf);
  const definition = parent.definition + 1;
  const repetition = parent.repetition + (kind === "REPEATED" ? 1 : 0);
  const { leaves, read } = readerOf(node, { definition, repetition }, entriesOf);
  const first = leaves[0]!;
  const skipIfAbsent = (): boolean => {
    if (first.definitions[first.entry]! >= definition) return false;
    // An absent node has one entry, and no value, in each of its leaves.
    for (const leaf of leaves) leaf.entry++;
    return true;
  };
  if (kind !== "REPEATED") return { leaves, read: () => (skipIfAbsent() ? null : read()) };
  const readList = (): unknown[] => {
    if (skipIfAbsent()) return [];
    const list = [read()];
    while (first.repetitions[first.entry] === repetition) list.push(read());
    return list;
  };
  return { leaves, read: readList };
}

function valueReader(node: SchemaTree, levels: Levels, entriesOf: EntriesOf): Reader {
  if (node.children.length === 0) return leafReader(entriesOf(node));
  const collection = collectionOf(node);
  if (collection) {
    const { kind, group, item } = collection;
    if (kind === "list")
      return fieldReader(group, levels, entriesOf, item ? itemReader : valueReader);
    const { leaves, read } = fieldReader(group, levels, entriesOf, pairReader);
    return { leaves, read: () => Object.fromEntries(read() as [string, unknown][]) };
  }
  const names = node.children.map(({ element }) => element.name);
  const fields = node.children.map((child) => fieldReader(child, levels, entriesOf));
  // Assigning `__proto__` sets the prototype, unless the object already has such a property.
  const template = names.includes("__proto__") ? { ["__proto__"]: null } : undefined;
  const read = (): object => {
    const struct: Record<string, unknown> = template ? { ...template } : {};
    for (let at = 0; at < names.length; at++) struct[names[at]!] = fields[at]!.read();
    return struct;
  };
  return { leaves: fields.flatMap(({ leaves }) => leaves), read };
}

function itemReader({ children }: SchemaTree, levels: Levels, entriesOf: EntriesOf): Reader {
  return fieldReader(children[0]!, levels, entriesOf);
}

function pairReader({ children }: SchemaTree, levels: Levels, entriesOf: EntriesOf): Reader {
  const key = fieldReader(children[0]!, levels, entriesOf);
  const value = fieldReader(children[1]!, levels, entriesOf);
  return { leaves: [...key.leaves, ...value.leaves], read: () => [key.read(), value.read()] };
}

function leafReader(parts: readonly Entries[]): Reader {
  const { values, definitions, repetitions } = parts.length === 1 ? parts[0]! : joined(parts);
  const leaf: Leaf = { values, definitions, repetitions, entry: 0, value: 0 };
  const read = (): unknown => {
    if (leaf.value === values.length) throw new Error("its fields have inconsistent levels");
    leaf.entry++;
    return values[leaf.value++];
  };
  return { leaves: [leaf], read };
}

function joined(parts: readonly Entries[]): Entries {
  return {
    values: parts.flatMap(({ values }) => Array.from<unknown>(values)),
    definitions: Buffer.concat(parts.map(({ definitions }) => definitions)),
    repetitions: Buffer.concat(parts.map(({ repetitions }) => repetitions)),
  };
}
