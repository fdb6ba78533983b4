import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { markdownTable } from "./markdown-table.ts";
import { ENVIRONMENT_VARIABLES, WARNINGS } from "./warning-codes.ts";

export const WARNINGS_PAGE: string = join(ROOT, "docs/warnings.md");
const TABLE = /(?<=<!-- warnings -->\n)[^]*?(?=<!-- end of warnings -->)/;

/** The codes that the table lists, in order. */
export function listedCodes(): string[] {
  return Object.keys(WARNINGS)
    .map((code) => `QUORATE_${code}`)
    .toSorted();
}

/** The codes that the packages emit, in order. A code must be a whole string literal. */
export function emittedCodes(): string[] {
  const literals = globSync("packages/*/src/**/*.ts", { cwd: ROOT }).flatMap(
    (path) => readFileSync(join(ROOT, path), "utf8").match(/(?<=")QUORATE_\w+(?=")/g) ?? [],
  );
  return [...new Set(literals).difference(new Set(ENVIRONMENT_VARIABLES))].toSorted();
}

/** Returns the page with its table filled in. */
export function withWarningTable(document: string): string {
  const rows = listedCodes().map((code) => [
    `\`${code}\``,
    ...WARNINGS[code.slice("QUORATE_".length)]!,
  ]);
  return document.replace(
    TABLE,
    () => `\n${markdownTable([["code", "meaning", "remedy"], ...rows])}\n\n`,
  );
}
