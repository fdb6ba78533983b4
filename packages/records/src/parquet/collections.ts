/** Recognizes lists and maps, by the backward-compatibility rules in Parquet's LogicalTypes.md. */
import type { SchemaElement, SchemaTree } from "hyparquet";

/** A list or a map. `group` is its repeated child, which in a list without `item` is the item. */
export type Collection =
  | { readonly kind: "list"; readonly group: SchemaTree; readonly item: SchemaTree | undefined }
  | { readonly kind: "map"; readonly group: SchemaTree; readonly item: SchemaTree };

/** Annotations of byte arrays that hyparquet decodes to strings. */
export const TEXTS: readonly string[] = ["STRING", "UTF8", "UUID"];

/** Returns undefined for a leaf or a struct. */
export function collectionOf({ element, children }: SchemaTree): Collection | undefined {
  const [group] = children;
  if (children.length > 1 || group?.element.repetition_type !== "REPEATED") return undefined;
  const annotation = annotationOf(element);
  const [first, second, third] = group.children;
  if (annotation === "LIST") {
    const isItem =
      second !== undefined ||
      first?.element.repetition_type === "REPEATED" ||
      ["array", `${element.name}_tuple`].includes(group.element.name);
    return { kind: "list", group, item: isItem ? undefined : first };
  }
  if (!["MAP", "MAP_KEY_VALUE"].includes(annotation) || !first || third) return undefined;
  // Like pyarrow, read a map without values as the list of its keys.
  if (!second) return { kind: "list", group, item: first };
  if (element.converted_type !== "MAP" && !isPropertyName(first)) return undefined;
  return { kind: "map", group, item: second };
}

/** Whether a map's keys can be property names without being garbled. */
export function isPropertyName({ element, children }: SchemaTree): boolean {
  const annotation = annotationOf(element);
  const isBinary = element.type?.endsWith("BYTE_ARRAY") && !TEXTS.includes(annotation);
  return children.length === 0 && annotation !== "DECIMAL" && !isBinary;
}

export function annotationOf(element: SchemaElement): string {
  return element.logical_type?.type ?? element.converted_type ?? "";
}
