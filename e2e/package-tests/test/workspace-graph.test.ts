import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join, posix } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { manifestOf, publicPackages, ROOT } from "@quorate/packaging/workspace";

const PACKAGE_PARENTS = ["packages", "tools", "e2e"];
const GENERATED_DIRECTORIES = new Set(["node_modules", "dist", "coverage"]);
const MODULE_EXTENSION = /\.[cm]?[jt]s$/;
/** A relative path in a string literal, with the import keyword before it if there is one. */
const RELATIVE_PATH = /(?:\b(from|import|require)\s*\(?\s*)?["'`](\.\.?\/[^"'`\n]*)["'`]/g;

/** Maps the directory of each workspace package to the directories of its workspace dependencies. */
function dependencyGraph(root: string): Map<string, string[]> {
  const packages = PACKAGE_PARENTS.flatMap((parent) =>
    readdirSync(join(root, parent)).map((name) => `${parent}/${name}`),
  )
    .concat("docs", "docs/generators", "docs/playground")
    .filter((directory) => existsSync(join(root, directory, "package.json")))
    .map((directory) => {
      const manifest = JSON.parse(readFileSync(join(root, directory, "package.json"), "utf8"));
      return { directory, manifest };
    });
  const directories = new Map(packages.map((each) => [each.manifest.name, each.directory]));
  return new Map(
    packages.map(({ directory, manifest }) => {
      const names = Object.keys({
        ...manifest.dependencies,
        ...manifest.devDependencies,
        ...manifest.optionalDependencies,
        ...manifest.peerDependencies,
      });
      return [directory, names.flatMap((name) => directories.get(name) ?? [])];
    }),
  );
}

function modulesIn(root: string, directory: string): string[] {
  return readdirSync(join(root, directory), { withFileTypes: true }).flatMap((entry) => {
    const path = `${directory}/${entry.name}`;
    if (!entry.isDirectory()) return MODULE_EXTENSION.test(path) ? [path] : [];
    return GENERATED_DIRECTORIES.has(entry.name) ? [] : modulesIn(root, path);
  });
}

/**
 * Lists the references that leave their package: relative imports of any file, and any other
 * relative path to a module, such as the script of a worker or a child process.
 */
function escapingReferences(root: string): string[] {
  const found: string[] = [];
  for (const directory of dependencyGraph(root).keys()) {
    for (const file of modulesIn(root, directory)) {
      const source = readFileSync(join(root, file), "utf8");
      for (const [, keyword, path] of source.matchAll(RELATIVE_PATH)) {
        const target = posix.join(posix.dirname(file), path);
        const isModule = keyword !== undefined || MODULE_EXTENSION.test(target);
        if (isModule && !target.startsWith(`${directory}/`)) found.push(`${file} -> ${target}`);
      }
    }
  }
  return found;
}

function cycles(root: string): string[] {
  const graph = dependencyGraph(root);
  const found: string[] = [];
  const finished = new Set<string>();
  const visit = (directory: string, path: string[]): void => {
    if (finished.has(directory)) return;
    if (path.includes(directory)) {
      found.push([...path.slice(path.indexOf(directory)), directory].join(" -> "));
      return;
    }
    for (const dependency of graph.get(directory)!) visit(dependency, [...path, directory]);
    finished.add(directory);
  };
  for (const directory of graph.keys()) visit(directory, []);
  return found;
}

function dependenciesOnEndToEnd(root: string): string[] {
  return [...dependencyGraph(root)]
    .filter(([directory]) => !directory.startsWith("e2e/"))
    .flatMap(([directory, dependencies]) =>
      dependencies.filter((to) => to.startsWith("e2e/")).map((to) => `${directory} -> ${to}`),
    );
}

/** `/internal` can change in any release, so a package that imports it needs that exact release. */
function unpinnedInternals(root: string): string[] {
  const published = [...dependencyGraph(root).keys()].filter((one) => one.startsWith("packages/"));
  return published.flatMap((directory) => {
    const { dependencies, peerDependencies } = JSON.parse(
      readFileSync(join(root, directory, "package.json"), "utf8"),
    );
    const sources = modulesIn(root, `${directory}/src`).map((file) =>
      readFileSync(join(root, file), "utf8"),
    );
    return Object.entries({ ...dependencies, ...peerDependencies })
      .filter(([name, range]) => range !== "workspace:*" || peerDependencies?.[name])
      .filter(([name]) => sources.some((source) => source.match(`"${name}/([\\w-]+/)?internal"`)))
      .map(([name]) => `${directory} -> ${name}`);
  });
}

describe("the workspace", () => {
  it("imports `/internal` only from dependencies with the exact range `workspace:*`, and from no peer", () => {
    expect(unpinnedInternals(ROOT)).toEqual([]);
  });

  it("lists each subpath in `typesVersions`, for TypeScript's `node10` resolution", () => {
    const unlisted = publicPackages().flatMap(({ folder }) => {
      const { name, exports, typesVersions } = manifestOf(folder);
      return Object.keys(exports)
        .filter((subpath) => subpath !== "." && exports[subpath].require)
        .filter((subpath) => !typesVersions?.["*"][subpath.slice(2)])
        .map((subpath) => posix.join(name, subpath));
    });
    expect(unlisted).toEqual([]);
  });

  it("has no relative module reference that leaves its package", () => {
    expect(escapingReferences(ROOT)).toEqual([]);
  });

  it("has no dependency cycle, even through devDependencies", () => {
    expect(cycles(ROOT)).toEqual([]);
  });

  it("has no package outside e2e/ that depends on one inside it", () => {
    expect(dependenciesOnEndToEnd(ROOT)).toEqual([]);
  });
});

describe("the checks", () => {
  /** Creates a valid workspace of three packages, then adds or replaces `files` in it. */
  function workspaceWith(files: Record<string, string | object>): string {
    const root = mkdtempSync(join(tmpdir(), "quorate-graph-"));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const valid = {
      "packages/log/package.json": { name: "log" },
      "tools/kit/package.json": { name: "kit", dependencies: { log: "*" } },
      "e2e/suite/package.json": { name: "suite" },
    };
    for (const [path, content] of Object.entries({ ...valid, ...files })) {
      const text = typeof content === "string" ? content : JSON.stringify(content);
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), text);
    }
    return root;
  }

  it.each([
    ['import { a } from "PATH";', "tools/kit/a.ts"],
    ['export * from "PATH";', "packages/log-viewer/a.ts"],
    ['import "PATH";', "tools/kit/a"],
    ['await import("PATH", { with: { type: "json" } });', "package.json"],
    ["require('PATH');", "tools/kit/a"],
    ['new URL("PATH", import.meta.url);', "dist/a.js"],
    ["join(import.meta.dirname, `PATH`);", "tools/kit/a.mjs"],
  ])("find %s with a path to %s", (code, target) => {
    const source = code.replace("PATH", posix.relative("packages/log/test", target));
    const root = workspaceWith({ "packages/log/test/a.ts": source });
    expect(escapingReferences(root)).toEqual([`packages/log/test/a.ts -> ${target}`]);
  });

  it("allow an import within a package, and a path to a document outside it", () => {
    const source = 'import "../src/a.ts"; new URL("../../../docs/a.md", import.meta.url);';
    expect(escapingReferences(workspaceWith({ "packages/log/test/a.ts": source }))).toEqual([]);
  });

  it.each([
    ["workspace:^", ["packages/log -> disk"]],
    ["workspace:*", []],
  ])("report for an import of `/internal` with the range %s: %j", (range, found) => {
    const root = workspaceWith({
      "packages/log/package.json": { name: "log", dependencies: { disk: range } },
      "packages/log/src/a.ts": 'import "disk/internal";',
    });
    expect(unpinnedInternals(root)).toEqual(found);
  });

  it("find a cycle that a devDependency closes", () => {
    const manifest = { name: "log", devDependencies: { kit: "*" } };
    const root = workspaceWith({ "packages/log/package.json": manifest });
    expect(cycles(root)).toEqual(["packages/log -> tools/kit -> packages/log"]);
  });

  it("find a tool that depends on an end-to-end suite", () => {
    const manifest = { name: "kit", devDependencies: { suite: "*" } };
    const root = workspaceWith({ "tools/kit/package.json": manifest });
    expect(dependenciesOnEndToEnd(root)).toEqual(["tools/kit -> e2e/suite"]);
  });
});
