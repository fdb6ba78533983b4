import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { isParameterDeclaration } from "typescript/unstable/ast/is";
import {
  API,
  type Checker,
  type Project,
  SignatureKind,
  type Symbol,
  SymbolFlags,
  type Type,
} from "typescript/unstable/sync";
import {
  documentedEntryPoints,
  isPermanent,
  sourceEntryPoints,
} from "@quorate/packaging/entry-points";
import { publicPackages, type WorkspacePackage } from "@quorate/packaging/workspace";

/**
 * Lists the exports of each package of the checkout in `root`, by directory name. Each line is an
 * export, such as `@quorate/raft RaftNode`, or a detail of one:
 *
 * - `createRaftNode(2)`: it can be called with two arguments;
 * - `RaftNode.stop`: a member;
 * - `RaftOptions.sessions?`: an optional member of options;
 * - `RaftErrorCode "stopped"`: a member of a string union.
 */
export function publicSurface(root: string): ReadonlyMap<string, readonly string[]> {
  return withProject(root, (project) => {
    const packages = publicPackages(root);
    return new Map(packages.map((one) => [basename(one.folder), linesOf(one, project, root)]));
  });
}

export interface DocumentedExport {
  /** The name of the package's directory. */
  readonly directory: string;
  readonly importPath: string;
  readonly name: string;
  /** The declaration that the export refers to, which may be in another package. */
  readonly symbol: Symbol;
}

/** The exports that are neither `@internal` nor `@deprecated`, of entry points that are not internal. */
export function documentedExports(root: string, project: Project): readonly DocumentedExport[] {
  return publicPackages(root).flatMap(({ folder }) =>
    documentedEntryPoints(folder).flatMap(({ importPath, source }) =>
      exportsOf(source, project)
        .filter((exported) => !hasTag(exported, project.checker, "internal", "deprecated"))
        .map((exported) => ({
          directory: basename(folder),
          importPath,
          name: exported.name,
          symbol: declarationOf(exported, project.checker),
        }))
        .sort((a, b) => (a.name < b.name ? -1 : 1)),
    ),
  );
}

/** The exports outside `/internal` that are `@internal`, themselves or through their entry point. */
export function permanentInternals(root: string, project: Project): readonly string[] {
  return publicPackages(root).flatMap(({ folder }) => {
    const documented = new Set(documentedEntryPoints(folder).map(({ source }) => source));
    return sourceEntryPoints(folder)
      .filter(({ importPath }) => isPermanent(importPath))
      .flatMap(({ importPath, source }) =>
        exportsOf(source, project)
          .filter((one) => !documented.has(source) || hasTag(one, project.checker, "internal"))
          .map(({ name }) => `${importPath} ${name}`),
      );
  });
}

function hasTag(exported: Symbol, checker: Checker, ...tags: readonly string[]): boolean {
  return [exported, declarationOf(exported, checker)]
    .flatMap((symbol) => symbol.getJsDocTags(checker))
    .some(({ name }) => tags.includes(name));
}

function exportsOf(file: string, { program, checker }: Project): readonly Symbol[] {
  const source = program.getSourceFile(file);
  const module = source && checker.getSymbolAtLocation(source);
  return module === undefined ? [] : checker.getExportsOfModule(module);
}

function declarationOf(exported: Symbol, checker: Checker): Symbol {
  const isAlias = (exported.flags & SymbolFlags.Alias) !== 0;
  return isAlias ? checker.getAliasedSymbol(exported) : exported;
}

/** Loads the entry points of all packages into the compiler, until `use` returns. */
export function withProject<T>(root: string, use: (project: Project) => T): T {
  const packages = publicPackages(root);
  const directory = mkdtempSync(join(tmpdir(), "quorate-surface-"));
  const api = new API({ cwd: root });
  try {
    const config = join(directory, "tsconfig.json");
    const files = packages.flatMap((one) => entriesOf(one).flatMap(([, file]) => file ?? []));
    // Without Node's types: of theirs, nothing is listed.
    const compilerOptions = { types: [] };
    writeFileSync(
      config,
      JSON.stringify({ extends: join(root, "tsconfig.json"), compilerOptions, files, include: [] }),
    );
    const project = api.updateSnapshot({ openProjects: [config] }).getProject(config);
    if (project === undefined) throw new Error(`the entry points of ${root} cannot be read`);
    return use(project);
  } finally {
    api.close();
    rmSync(directory, { recursive: true });
  }
}

/** Each sub-path as it is imported, and its source, which `package.json` does not have. */
function entriesOf({
  folder,
  manifest,
}: WorkspacePackage): readonly [string, string | undefined][] {
  return Object.entries(manifest.exports ?? {}).map(([subPath, target]) => {
    const source = (target as { readonly "@quorate/source"?: string })["@quorate/source"];
    return [join(manifest.name, subPath), source && join(folder, source)];
  });
}

function linesOf(one: WorkspacePackage, project: Project, root: string): readonly string[] {
  const lines = entriesOf(one).flatMap(([specifier, file]) => {
    const names = file === undefined ? [] : exportsOf(file, project);
    const details = names.flatMap((name) => [
      name.name,
      ...detailsOf(name, project.checker, root).map((detail) => name.name + detail),
    ]);
    return [specifier, ...details.map((detail) => `${specifier} ${detail}`)];
  });
  return [...new Set(lines)].sort();
}

function detailsOf(exported: Symbol, checker: Checker, root: string): readonly string[] {
  const symbol = declarationOf(exported, checker);
  const isValue = (symbol.flags & SymbolFlags.Value) !== 0;
  const value = isValue ? checker.getTypeOfSymbol(symbol) : undefined;
  const calls = value === undefined ? [] : argumentCounts(value, checker);
  if ((symbol.flags & SymbolFlags.Type) === 0) return calls;
  const type = checker.getDeclaredTypeOfSymbol(symbol);
  const union = type.isUnionType() ? type.getTypes() : [];
  const texts = union.filter((one) => one.isStringLiteralType());
  return [
    ...calls,
    ...texts.map((text) => ` ${JSON.stringify(text.value)}`),
    ...membersOf(type, checker, root).flatMap((member) => {
      const name = `.${member.name.replace(/^__@(\w+)@\d+$/, "[$1]")}`;
      const isChoice = isOptional(member) && symbol.name.endsWith("Options");
      return isChoice ? [name, `${name}?`] : [name];
    }),
  ];
}

/** Those declared here: not what an error has from `Error`, and no private ones. */
function membersOf(type: Type, checker: Checker, root: string): readonly Symbol[] {
  const ours = join(root, "packages");
  return checker
    .getPropertiesOfType(type)
    .filter((member) => member.declarations.some(({ path }) => path.startsWith(ours)))
    .filter(({ name }) => !name.includes("#"));
}

/** `(1)` and `(2)` for a function or class that takes one argument or two. */
function argumentCounts(type: Type, checker: Checker): readonly string[] {
  const kinds = [SignatureKind.Call, SignatureKind.Construct];
  const signatures = kinds.flatMap((kind) => checker.getSignaturesOfType(type, kind));
  return signatures.flatMap((signature) => {
    const parameters = signature.getParameters();
    const required = parameters.filter((one) => !mayBeLeftOut(one)).length;
    const most = parameters.length - required;
    return Array.from({ length: most + 1 }, (_, more) => `(${required + more})`);
  });
}

function mayBeLeftOut(parameter: Symbol): boolean {
  const declaration = parameter.valueDeclaration?.resolve();
  if (declaration === undefined || !isParameterDeclaration(declaration)) return false;
  const { questionToken, initializer, dotDotDotToken } = declaration;
  return (questionToken ?? initializer ?? dotDotDotToken) !== undefined;
}

function isOptional({ flags }: Symbol): boolean {
  return (flags & SymbolFlags.Optional) !== 0;
}
