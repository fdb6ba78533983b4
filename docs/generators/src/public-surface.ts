import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import {
  API,
  type Checker,
  type Project,
  SignatureKind,
  type Symbol,
  SymbolFlags,
} from "typescript/sync";
import {
  documentedEntryPoints,
  isInternal,
  sourceEntryPoints,
} from "@quorate/packaging/entry-points";
import { publicPackages } from "@quorate/packaging/workspace";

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
        .filter((exported) => !isHidden(exported, project.checker))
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

/** The exports outside `/internal` that are `@deprecated` or `@internal`, or whose entry point is. */
export function hiddenExports(root: string, project: Project): readonly string[] {
  return publicPackages(root).flatMap(({ folder }) => {
    const documented = new Set(documentedEntryPoints(folder).map(({ source }) => source));
    return sourceEntryPoints(folder)
      .filter(({ importPath }) => !isInternal(importPath))
      .flatMap(({ importPath, source }) =>
        exportsOf(source, project)
          .filter((one) => !documented.has(source) || isHidden(one, project.checker))
          .map(({ name }) => `${importPath} ${name}`),
      );
  });
}

/** The exported functions and classes that create a pipeline's source or sink, found by their types. */
export function connectorExports(
  all: readonly DocumentedExport[],
  { checker }: Project,
): readonly { readonly kind: "source" | "sink"; readonly name: string }[] {
  const typeOf = (name: string) => {
    const { symbol } = all.find(
      (one) => one.importPath === "@quorate/stream" && one.name === name,
    )!;
    return checker.getDeclaredTypeOfSymbol(symbol);
  };
  const contexts = { source: typeOf("SourceContext"), sink: typeOf("SinkContext") };
  const signaturesOf = (symbol: Symbol | undefined) => {
    const type = symbol && checker.getTypeOfSymbol(symbol);
    const kinds = [SignatureKind.Call, SignatureKind.Construct];
    return kinds.flatMap((kind) => (type ? checker.getSignaturesOfType(type, kind) : []));
  };
  return all.flatMap(({ name, symbol }) => {
    if ((symbol.flags & SymbolFlags.Value) === 0) return [];
    // A connector is an object whose `open` takes the context of a source or a sink.
    const parameters = signaturesOf(symbol)
      .flatMap((signature) => checker.getReturnTypeOfSignature(signature) ?? [])
      .map((created) => checker.getAwaitedType(created) ?? created)
      .flatMap((created) => signaturesOf(checker.getPropertyOfType(created, "open")))
      .flatMap((open) => open.getParameters().slice(0, 1))
      .map((parameter) => checker.getTypeOfSymbol(parameter));
    return (["source", "sink"] as const)
      .filter((kind) => parameters.some((type) => type?.id === contexts[kind].id))
      .map((kind) => ({ kind, name }));
  });
}

function isHidden(exported: Symbol, checker: Checker): boolean {
  return [exported, declarationOf(exported, checker)]
    .flatMap((symbol) => symbol.getJsDocTags(checker))
    .some(({ name }) => name === "internal" || name === "deprecated");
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
    const files = packages.flatMap(({ folder }) =>
      sourceEntryPoints(folder).map(({ source }) => source),
    );
    // Without Node's types: of theirs, nothing is listed.
    const compilerOptions = { types: [] };
    writeFileSync(
      config,
      JSON.stringify({ extends: join(root, "tsconfig.json"), compilerOptions, files, include: [] }),
    );
    const project = api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config);
    if (project === undefined) throw new Error(`the entry points of ${root} cannot be read`);
    return use(project);
  } finally {
    api.close();
    rmSync(directory, { recursive: true });
  }
}
