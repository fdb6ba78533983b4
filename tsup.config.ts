/** Builds the package in the working directory into `dist`: ES modules, CommonJS and declarations. */
import { rmSync } from "node:fs";
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { defineConfig, type Options } from "tsup";
import { toCommonJs } from "./tools/packaging/src/build/commonjs.ts";
import { emitDeclarations } from "./tools/packaging/src/build/declarations.ts";
import { restoreConstants } from "./tools/packaging/src/build/edit-module.ts";
import { sourceEntryPoints } from "./tools/packaging/src/build/entry-points.ts";
import { embedInlinedSources } from "./tools/packaging/src/build/source-maps.ts";

/**
 * A package that must install alone lists `runtime` as a development dependency, and tsup inlines
 * the parts it uses. An install from a git URL has no workspace links, so they are found by path.
 */
function runtimeSources(): Record<string, string> {
  const entryPoints = sourceEntryPoints(
    fileURLToPath(new URL("packages/runtime", import.meta.url)),
  );
  return Object.fromEntries(
    entryPoints.map(({ importPath, source }) => [importPath, resolve(source)]),
  );
}

export default defineConfig(() => {
  const entry = sourceEntryPoints(".").map(({ source }) => source);
  const runtime = runtimeSources();
  const common: Options = {
    entry,
    format: "esm",
    target: "node26",
    removeNodeProtocol: false,
    silent: true,
    esbuildPlugins: [
      {
        name: "inline-runtime",
        setup: (build) =>
          build.onResolve({ filter: /^@quorate\/runtime/ }, ({ path }) => ({
            path: runtime[path] ?? path,
          })),
      },
    ],
  };
  // tsup runs both builds concurrently, so neither can clean the directory.
  rmSync("dist", { recursive: true, force: true });
  return [
    {
      ...common,
      sourcemap: true,
      esbuildOptions: (options) => void (options.sourcesContent = false),
      plugins: [
        {
          name: "constants",
          renderChunk: (code, { path }) => ({ code: restoreConstants({ path, code }) }),
        },
        { name: "source-maps", buildEnd: embedInlinedSources },
        { name: "declarations", buildEnd: () => emitDeclarations(entry) },
      ],
    },
    {
      ...common,
      outExtension: () => ({ js: ".cjs" }),
      plugins: [
        {
          name: "commonjs",
          renderChunk: async (code, { entryPoint }) => ({
            code: await toCommonJs(code, entryPoint !== undefined),
          }),
        },
      ],
    },
  ];
});
