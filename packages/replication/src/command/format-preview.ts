import type { Json } from "../replicate/operator/preview.ts";

/** A collection that is no wider than this is printed on one line. */
const LINE_CHARACTERS = 80;

type Fields = { readonly [key: string]: Json };

/** Formats the value of a `Preview` for reading. Strings are quoted, so they contain no line break. */
export function formatPreview(value: Json, lineCharacters: number = LINE_CHARACTERS): string {
  const format = (item: Json): string => formatPreview(item, lineCharacters);
  const enclose = (open: string, items: readonly string[], close: string): string => {
    const line = `${open}${items.join(", ")}${close}`;
    if (line.length <= lineCharacters && !line.includes("\n")) return line;
    return `${open}\n${items.map((item) => `  ${item.replaceAll("\n", "\n  ")}`).join(",\n")}\n${close}`;
  };
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return enclose("[", value.map(format), "]");
  const { $map, $set, $more, ...fields } = value;
  if (Array.isArray($set)) return enclose("Set {", $set.map(format), "}");
  if (Array.isArray($map)) {
    const formatEntry = (entry: Json): string =>
      Array.isArray(entry) ? entry.map(format).join(" => ") : format(entry);
    return enclose("Map {", $map.map(formatEntry), "}");
  }
  const more = $more === undefined ? [] : [`... ${format($more)} more`];
  const leaf = formatLeaf(fields);
  if (leaf !== undefined) return [leaf, ...more].join(" ");
  const properties = Object.entries(fields).map(([key, item]) => {
    const name = key.replace(/^\$\$/, "$$");
    return `${/^[a-z_$][\w$]*$/i.test(name) ? name : JSON.stringify(name)}: ${format(item)}`;
  });
  // An object with only `$more` also ends a list, where it stands for the omitted entries.
  return properties.length === 0 && more[0] ? more[0] : enclose("{", [...properties, ...more], "}");
}

function formatLeaf({
  $date,
  $bigint,
  $number,
  $bytes,
  $text,
  $undefined,
  $circular,
}: Fields): string | undefined {
  if ($date !== undefined) return typeof $date === "string" ? $date : "Invalid Date";
  if (typeof $bigint === "string") return `${$bigint}n`;
  if (typeof $number === "string") return $number;
  if (typeof $bytes === "string") return `<bytes ${Buffer.from($bytes, "base64").toString("hex")}>`;
  if (typeof $text === "string") return JSON.stringify($text);
  if ($undefined) return "undefined";
  return $circular ? "[circular]" : undefined;
}
