/**
 * Parquet stores the items of a list or map in a repeated group. For some older layouts, programs
 * may access them through that group's name, as if the value were a struct: `items.array`. Such a
 * value therefore gets an alias: a non-enumerable property with the group's name and contents.
 */
import type { SchemaTree } from "hyparquet";
import { type Collection, collectionOf } from "./collections.ts";

/** Adds the properties within a parsed value. */
export type AddAliases = (value: unknown) => void;

/** Returns undefined if the field needs no alias at any depth. */
export function fieldAliases(node: SchemaTree): AddAliases | undefined {
  const add = valueAliases(node);
  return node.element.repetition_type === "REPEATED" ? inEach(add) : add;
}

/** Combines the aliases of a struct's fields, or of a row's columns. */
export function structAliases(
  fields: readonly (readonly [name: string, add: AddAliases | undefined])[],
): AddAliases | undefined {
  if (fields.every(([, add]) => !add)) return undefined;
  return ifObject((struct) => {
    for (const [name, add] of fields) add?.(struct[name]);
  });
}

function valueAliases(node: SchemaTree): AddAliases | undefined {
  const collection = collectionOf(node);
  if (!collection) {
    return structAliases(node.children.map((child) => [child.element.name, fieldAliases(child)]));
  }
  const { group, item } = collection;
  const addToItems = inEach(item ? fieldAliases(item) : valueAliases(group));
  if (hasCommonLayout(node, group)) return addToItems;
  const { name } = group.element;
  return ifObject((value) => {
    addToItems?.(value);
    if (name in value) return;
    const alias = { value: groupsOf(collection, value), writable: true, configurable: true };
    Object.defineProperty(value, name, alias);
  });
}

/** Whether a list or map has a layout that needs no alias. */
function hasCommonLayout({ element }: SchemaTree, { children }: SchemaTree): boolean {
  if (element.converted_type === "LIST") return children.length <= 1;
  const isPair = children.every((child) => child.element.repetition_type !== "REPEATED");
  return element.converted_type === "MAP" && children.length === 2 && isPair;
}

function groupsOf({ kind, group, item }: Collection, value: Record<string, unknown>): unknown {
  if (!item) return value;
  const { name } = item.element;
  if (kind === "list") return Object.values(value).map((each) => ({ [name]: each }));
  const key = group.children[0]!.element;
  return Object.entries(value).map(([text, each]) => {
    const isNumber = !key.type?.endsWith("BYTE_ARRAY") && String(Number(text)) === text;
    return { [key.name]: isNumber ? Number(text) : text, [name]: each };
  });
}

function inEach(add: AddAliases | undefined): AddAliases | undefined {
  if (!add) return undefined;
  return ifObject((items) => {
    for (const item of Object.values(items)) add(item);
  });
}

function ifObject(add: (value: Record<string, unknown>) => void): AddAliases {
  return (value) => {
    if (typeof value === "object" && value !== null) add(value as Record<string, unknown>);
  };
}
