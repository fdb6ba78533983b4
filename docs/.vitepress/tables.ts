import type { MarkdownRenderer } from "vitepress";

/** The width that a table needs is rounded up to one of these, in px. */
const BREAKPOINTS = Array.from({ length: 16 }, (_, index) => 280 + 40 * index);
/** Generous averages for the default theme's fonts. */
const CHARACTER_PX = 7.8;
/** The padding and border of a cell, and the padding of inline code in it. */
const CELL_PADDING_PX = 33;
/** A column of prose becomes hard to read when its longest cell needs more lines than this. */
const MAX_LINES = 6;
/** No column needs to be wider than this many characters for its prose alone. */
const PROSE_CHARACTERS = 26;

/** Overrides the stacked layout of `theme/site.css` with ordinary columns. */
const COLUMN_LAYOUT = `
  --table: table; --head: table-header-group; --body: table-row-group; --row: table-row;
  --cell: table-cell; --cell-padding: 8px 10px; --cell-border: 1px;
  --first-weight: normal; --label: none; --wrap: normal;
  --heading-background: var(--vp-c-bg-soft);`;

/** One container query per breakpoint. Generated, because a query cannot read a variable. */
export const TABLE_STYLES: string = BREAKPOINTS.map(
  (widthPx) =>
    `@container (min-width: ${widthPx}px) { .needs-${widthPx} table {${COLUMN_LAYOUT}} }`,
).join("\n");

/**
 * Prepares tables for narrow screens. Each table is wrapped in a container that names the width the
 * table needs, and each cell is labelled with its column heading. Below that width, the style sheet
 * shows each row as a list of labelled values.
 */
export function responsiveTables(markdown: MarkdownRenderer): void {
  markdown.renderer.rules["table_open"] = (tokens, start) => {
    const columns: string[][] = [];
    let column = 0;
    for (let index = start; index < tokens.length; index++) {
      const token = tokens[index];
      if (token === undefined || token.type === "table_close") break;
      if (token.type === "tr_open") column = 0;
      if (token.type !== "th_open" && token.type !== "td_open") continue;
      const cells = (columns[column++] ??= []);
      const parts = tokens[index + 1]?.children ?? [];
      cells.push(parts.map(({ content }) => content).join(""));
      if (token.type === "td_open") token.attrSet("data-label", cells[0] ?? "");
    }
    const neededPx = columns.reduce((sum, cells) => sum + columnWidthPx(cells), 0);
    const breakpoint = BREAKPOINTS.find((widthPx) => widthPx >= neededPx) ?? "more";
    return `<div class="table-container needs-${breakpoint}"><table>\n`;
  };
  markdown.renderer.rules["table_close"] = () => "</table></div>\n";
}

/** Estimates the smallest width at which a column is readable without breaking words. */
function columnWidthPx(cells: readonly string[]): number {
  const words = cells.flatMap((cell) => cell.split(/(?<=-)| /));
  const longestWord = Math.max(...words.map(({ length }) => length));
  const longestCell = Math.max(...cells.map(({ length }) => length));
  const characters = Math.max(longestWord, Math.min(longestCell / MAX_LINES, PROSE_CHARACTERS));
  return characters * CHARACTER_PX + CELL_PADDING_PX;
}
