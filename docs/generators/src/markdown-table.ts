/** Pads the cells as the formatter does, so that it leaves the table unchanged. */
export function markdownTable(rows: readonly (readonly string[])[]): string {
  const [header = [], ...body] = rows.map((row) =>
    row.map((cell) => cell.replaceAll(/\s+/g, " ").replaceAll("|", "\\|")),
  );
  const widths = header.map((heading, column) =>
    Math.max(3, heading.length, ...body.map((row) => row[column]!.length)),
  );
  return [header, widths.map((width) => "-".repeat(width)), ...body]
    .map((row) => `| ${row.map((cell, column) => cell.padEnd(widths[column]!)).join(" | ")} |`)
    .join("\n");
}
