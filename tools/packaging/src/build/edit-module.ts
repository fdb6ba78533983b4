/** Edits to built modules and declarations. Each edit parses the code, so strings stay untouched. */
import { type ParseResult, parseSync, type Span, Visitor } from "oxc-parser";

/** Replaces the characters from `start` up to `end` with `text`. */
interface Edit extends Span {
  readonly text: string;
}

/** A module's code. The extension of `path` selects the syntax. */
export interface Module {
  readonly path: string;
  readonly code: string;
}

/** Applies `rename` to the specifier of every import, re-export, `import()` and `require()`. */
export function renameImports(module: Module, rename: (specifier: string) => string): string {
  const edits: Edit[] = [];
  const visit = (node: (Span & { readonly value?: unknown }) | null | undefined): void => {
    if (typeof node?.value !== "string") return;
    edits.push({ start: node.start, end: node.end, text: JSON.stringify(rename(node.value)) });
  };
  new Visitor({
    ImportDeclaration: ({ source }) => visit(source),
    ExportAllDeclaration: ({ source }) => visit(source),
    ExportNamedDeclaration: ({ source }) => visit(source),
    ImportExpression: ({ source }) => visit(source),
    TSImportType: ({ source }) => visit(source),
    CallExpression: ({ callee, arguments: [first] }) => {
      if (callee.type === "Identifier" && callee.name === "require") visit(first);
    },
  }).visit(parse(module).program);
  return applyEdits(module.code, edits);
}

/**
 * Turns `import("name")` into a deferred `require("name")`, because Jest rejects `import()` with its
 * default settings. A computed specifier is a user's module and remains an `import()`. The `try`
 * makes bundlers treat the module as optional, since it may be a peer that is not installed.
 */
export function requireLazyImports(module: Module): string {
  const edits: Edit[] = [];
  new Visitor({
    ImportExpression: ({ start, end, source }) => {
      if (source.type !== "Literal") return;
      const load = `try { return require(${source.raw}); } catch (error) { throw error; }`;
      edits.push({ start, end, text: `Promise.resolve().then(() => { ${load} })` });
    },
  }).visit(parse(module).program);
  return applyEdits(module.code, edits);
}

/**
 * Declares top-level constants and classes with `const` again. esbuild emits `var` for them, which
 * keeps V8 from inlining their values in hot loops. The name's capital letter identifies them.
 * Everything after the `=` keeps its line and column, so source maps stay valid.
 */
export function restoreConstants(module: Module): string {
  const edits = parse(module).program.body.flatMap((statement): Edit[] => {
    if (statement.type !== "VariableDeclaration" || statement.kind !== "var") return [];
    const [first, ...others] = statement.declarations;
    if (!first?.init || others.length > 0 || first.id.type !== "Identifier") return [];
    if (!/^[A-Z]/.test(first.id.name)) return [];
    const end = first.id.end + " = ".length;
    return [{ start: statement.start, end, text: `const ${first.id.name}=` }];
  });
  return applyEdits(module.code, edits);
}

/** Removes the link to the source map, for a copy that is shipped without the map. */
export function dropSourceMapLink(code: string): string {
  const start = code.lastIndexOf("\n//# sourceMappingURL=");
  return start === -1 ? code : code.slice(0, start + 1);
}

/** Whether a bundled ES module has a default export, which `export *` does not pass on. */
export function hasDefaultExport(module: Module): boolean {
  const exports = parse(module).module.staticExports.flatMap(({ entries }) => entries);
  return exports.some(({ exportName }) => exportName.name === "default");
}

function parse({ path, code }: Module): ParseResult {
  const result = parseSync(path, code);
  const [error] = result.errors;
  if (error) throw new SyntaxError(`cannot parse ${path}: ${error.message}`);
  return result;
}

function applyEdits(code: string, edits: readonly Edit[]): string {
  let result = "";
  let position = 0;
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start)) {
    result += code.slice(position, start) + text;
    position = end;
  }
  return result + code.slice(position);
}
