/**
 * The lint rule `quorate/layers`, which makes the imports between directories run one way.
 *
 * Its options are a `root` directory, relative to the repository, and the `order` of the layers
 * under it, lowest first. A layer is a path, or a list of paths that may import each other. `.` is
 * the files directly in the root. A file belongs to the longest path that contains it, and may import
 * only from its layer and lower ones. Imports of types count, and those from outside the root do not.
 */
import { dirname, join, relative, resolve, sep } from "node:path";
import type { RuleTester } from "oxlint/plugins-dev";

type Rule = Parameters<RuleTester["run"]>[1];

interface Options {
  readonly root: string;
  readonly order: readonly (string | readonly string[])[];
}

interface Specifier {
  readonly range: [number, number];
  readonly value?: unknown;
}

const REPOSITORY = join(import.meta.dirname, "../../..");

/** Returns the longest of `paths` that contains the file. All are relative to the root. */
function placeOf(file: string, paths: readonly string[]): string | undefined {
  for (let part = file; part !== "."; part = dirname(part)) {
    if (paths.includes(part)) return part;
  }
  return dirname(file) === "." && paths.includes(".") ? "." : undefined;
}

const layers: Rule = {
  meta: { schema: [{ type: "object", required: ["root", "order"] }] },
  create(context) {
    const { root, order } = context.options[0] as unknown as Options;
    const fromRoot = (path: string) => relative(join(REPOSITORY, root), path).replaceAll(sep, "/");
    const paths = order.flat();
    const rankOf = (path: string) => order.findIndex((layer) => [layer].flat().includes(path));
    const own = placeOf(fromRoot(context.filename), paths);
    const check = (source: Specifier | null) => {
      if (own === undefined || typeof source?.value !== "string" || source.value[0] !== ".") return;
      const imported = placeOf(fromRoot(resolve(dirname(context.filename), source.value)), paths);
      if (imported === undefined || rankOf(imported) <= rankOf(own)) return;
      const message = `"${own}" must not import from "${imported}", which is in a higher layer.`;
      context.report({ node: source, message });
    };
    return {
      Program(node) {
        if (own !== undefined) return;
        const message = `This file is in no layer of ${root}. Add its directory to .oxlintrc.json.`;
        context.report({ node, message });
      },
      ImportDeclaration: ({ source }) => check(source),
      ImportExpression: ({ source }) => check(source),
      ExportAllDeclaration: ({ source }) => check(source),
      ExportNamedDeclaration: ({ source }) => check(source),
      TSImportType: ({ source }) => check(source),
    };
  },
};

const plugin: { meta: { name: string }; rules: { layers: Rule } } = {
  meta: { name: "quorate" },
  rules: { layers },
};
export default plugin;
