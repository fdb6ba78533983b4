import { type Checker, type Symbol, SymbolFlags } from "typescript/sync";
import { markdownTable } from "./markdown-table.ts";
import type { DocumentedExport } from "./public-surface.ts";

/**
 * A table is between two comments. Each line of the first names an interface and chooses some of
 * its options:
 *
 * ```md
 * <!-- options
 * @quorate/raft ReplicateOptions: directory peers log.electionTimeoutMs
 * -->
 * <!-- end of options -->
 * ```
 */
const TABLE = /(<!-- options\n(.*?)\n-->\n).*?(<!-- end of options -->)/gs;

/** A default that is JavaScript, as opposed to words such as "16 MiB" or "off". */
const LITERAL = /^(true|false|Infinity|".*"|\[.*\]|\{.*\}|[\w.]+\(\))$/;

type Row = readonly [option: string, defaultValue: string, description: string];

/**
 * Returns a document with each of its tables of options generated from the doc comments.
 *
 * @throws {Error} if a chosen option does not exist, or does not document its purpose and default.
 */
export function withOptionTables(
  document: string,
  exports: readonly DocumentedExport[],
  checker: Checker,
): string {
  return document.replaceAll(TABLE, (_, start: string, choices: string, end: string) => {
    const rows = choices.split("\n").flatMap((line) => {
      const [owner, paths = ""] = line.split(": ");
      const exported = exports.find(({ importPath, name }) => `${importPath} ${name}` === owner);
      if (exported === undefined) throw new Error(`${owner} is not a documented export`);
      return paths.split(" ").map((path) => rowOf(exported.symbol, path, checker));
    });
    return `${start}\n${markdownTable([["option", "default", "description"], ...rows])}\n\n${end}`;
  });
}

function rowOf(owner: Symbol, path: string, checker: Checker): Row {
  const option = optionAt(owner, path, checker);
  const isRequired = (option.flags & SymbolFlags.Optional) === 0;
  const tag = option.getJsDocTags(checker).find(({ name }) => name === "default");
  const defaultValue = isRequired ? "required" : tag?.text;
  const comment = option.getDocumentationComment(checker);
  if (!defaultValue) throw new Error(`${owner.name}.${path} has no @default tag`);
  if (!comment) throw new Error(`${owner.name}.${path} has no doc comment`);
  const [firstSentence = ""] = comment.split(/(?<=\.)\s/);
  return [`\`${path}\``, formatDefault(defaultValue), firstSentence];
}

/** Follows a path such as `log.electionTimeoutMs`, including through inherited options. */
function optionAt(owner: Symbol, path: string, checker: Checker): Symbol {
  return path.split(".").reduce((parent, name) => {
    const type =
      parent === owner ? checker.getDeclaredTypeOfSymbol(owner) : checker.getTypeOfSymbol(parent);
    const defined = type && checker.getNonNullableType(type);
    const option = defined && checker.getPropertyOfType(defined, name);
    if (option === undefined) throw new Error(`${owner.name} has no option ${path}`);
    return option;
  }, owner);
}

function formatDefault(text: string): string {
  if (/^[\d_]+$/.test(text)) return Number(text.replaceAll("_", "")).toLocaleString("en-US");
  return LITERAL.test(text) ? `\`${text}\`` : text;
}
