import { globSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { expect, it } from "vitest";
import { withScopedNames } from "../src/code-blocks.ts";
import { documents } from "@quorate/documents";
import { withOptionTables } from "@quorate/documents/option-tables";
import {
  connectorExports,
  documentedExports,
  hiddenExports,
  withProject,
} from "@quorate/documents/public-surface";

const texts = new Map(documents().map((path) => [path, readFileSync(path, "utf8")]));

// Loading the packages takes seconds, so all tests that need the compiler share one load.
const { documented, connectors, hiddenNames, regenerated } = withProject(ROOT, (project) => {
  const all = documentedExports(ROOT, project);
  const { checker } = project;
  return {
    documented: all.map(({ directory, importPath, name, symbol }) => ({
      directory,
      line: `${importPath} ${name}`,
      declaration: `${symbol.declarations[0].path} ${name}`.toLowerCase(),
    })),
    connectors: connectorExports(all, project),
    hiddenNames: hiddenExports(ROOT, project),
    regenerated: [...texts].map(([path, text]) => [path, withOptionTables(text, all, checker)]),
  };
});

// After an intended change, run this file with `vitest run -u`.
it.each([...new Set(documented.map(({ directory }) => directory))])(
  "%s documents exactly the names in its list",
  async (name) => {
    const lines = documented.filter(({ directory }) => directory === name).map(({ line }) => line);
    await expect(`${lines.join("\n")}\n`).toMatchFileSnapshot(`public-api/${name}.txt`);
  },
);

it("no `@internal` or `@deprecated` name is exported outside `/internal`", () => {
  expect(hiddenNames).toEqual([]);
});

/** The connectors to which the shared cases of lost data do not apply, with the reason. */
const WITHOUT_CASES = {
  fromArray: "the program supplies its records, so it has no store",
  iterableSource: "it cannot resume",
  linesSource: "it cannot resume",
  replicateSource: "its cluster checks each position, which replicate-source.test.ts covers",
  sseSource: "the server defines its event IDs, and decides where to resume",
  webSocketSource: "the program defines its positions, and the server decides where to resume",
  MemorySink: "its records do not outlive the process",
  linesSink: "at least once",
  webSink: "at least once",
  writableSink: "at least once",
  sseSink: "its output does not outlive the process",
  webSocketSink: "its output does not outlive the process",
};

it("every source and sink passes the shared cases of lost data, or has a reason not to", () => {
  const tests = globSync("packages/*/test/**/*.test.ts", { cwd: ROOT })
    .map((path) => readFileSync(join(ROOT, path), "utf8"))
    .filter((text) => text.includes("@quorate/test-kit/connector-cases"))
    .join("");
  const without = connectors
    .filter(({ kind, name }) => !new RegExp(`\\b${kind}Cases\\(\\s*"${name}"`).test(tests))
    .map(({ name }) => name);
  expect(without.toSorted()).toEqual(Object.keys(WITHOUT_CASES).toSorted());
});

it("the tables of options match the doc comments; `pnpm docs:options` regenerates them", () => {
  expect(regenerated.filter(([, text]) => text.includes("<!-- options"))).not.toEqual([]);
  for (const [path, text] of regenerated) expect(texts.get(path), path).toBe(text);
});

it("a name that links to a source file is a documented export that this file declares", () => {
  // The compiler lowercases paths on a file system that ignores case.
  const declarations = new Set(documented.map(({ declaration }) => declaration));
  // A design links to internal names, and the site leaves its links pointing at the source.
  const guides = [...texts].filter(([path]) => !path.endsWith("DESIGN.md"));
  const links = guides.flatMap(([path, text]) =>
    [...text.matchAll(/\[`(\w+)(?:\.(?!ts`)\w+)?`\]\(([^)]*\bsrc\/[^)]*\.ts)\)/g)].map(
      ([, name, file]) => ({ path, declaration: `${join(dirname(path), file)} ${name}` }),
    ),
  );
  expect(links).not.toEqual([]);
  expect(links.filter(({ declaration }) => !declarations.has(declaration.toLowerCase()))).toEqual(
    [],
  );
});

it("no document sends its reader to the API reference without a link", () => {
  const pointers = [...texts].flatMap(([path, text]) =>
    [...text.matchAll(/.{0,40}(?:`,? in|[Ss]ee|are in|which) the\sAPI\sreference/g)].map(
      ([pointer]) => `${path}: ${pointer}`,
    ),
  );
  expect(pointers).toEqual([]);
});

it("no document imports an internal name", () => {
  const known = new Set(documented.map(({ line }) => line));
  const recipe = join(ROOT, "packages/reference-cluster/recipe");
  const recipeFiles = readdirSync(recipe).map((name) => join(recipe, name));
  const hidden = [...documents(), ...recipeFiles].flatMap((path) => {
    const text = withScopedNames(readFileSync(path, "utf8"));
    return [...text.matchAll(/import (?:type )?\{([^}]*)\} from "(@quorate\/[^"]+)"/g)]
      .flatMap(([, names, from]) =>
        [...names.matchAll(/(?:type )?(\w+)(?: as \w+)?/g)].map(([, name]) => `${from} ${name}`),
      )
      .filter((line) => !line.startsWith("@quorate/cluster/page ")) // a script for browsers
      .filter((line) => !known.has(line))
      .map((line) => `${path}: ${line}`);
  });
  expect(hidden).toEqual([]);
});
