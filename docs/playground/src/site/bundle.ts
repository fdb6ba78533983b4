import { resolve } from "node:path";
import { build, type Plugin } from "esbuild";

export interface Bundle {
  readonly code: string;
  /** The absolute paths of the sources that contribute to the code. */
  readonly sources: readonly string[];
}

/** Lets esbuild remove an import of a Node.js module together with the code that uses it. */
const REMOVABLE_BUILTINS: Plugin = {
  name: "removable-builtins",
  setup(bundler) {
    bundler.onResolve({ filter: /^node:/ }, () => ({ external: true, sideEffects: false }));
  },
};

/**
 * Bundles a playground with the parts of the packages' sources that it uses.
 *
 * @throws {Error} if any of those parts needs Node.js.
 */
export async function bundlePlayground(entry: string): Promise<Bundle> {
  const { outputFiles, metafile } = await build({
    entryPoints: [entry],
    bundle: true,
    format: "esm",
    target: "es2025",
    conditions: ["@quorate/source"],
    loader: { ".css": "text" },
    plugins: [REMOVABLE_BUILTINS],
    metafile: true,
    write: false,
  });
  const { imports, inputs } = Object.values(metafile.outputs)[0]!;
  if (imports.length > 0) {
    const names = imports.map(({ path }) => path).join(", ");
    throw new Error(`${entry} cannot run in a browser, because it needs ${names}`);
  }
  return { code: outputFiles[0]!.text, sources: Object.keys(inputs).map((path) => resolve(path)) };
}
