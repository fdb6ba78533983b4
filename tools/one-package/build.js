/**
 * Builds all packages as one, `quorate`, into `dist/`: what is `@quorate/raft` elsewhere is `quorate/raft` there.
 * npm runs it when somebody installs this repository by its git URL, and `pnpm pack:all` for a tarball.
 *
 * - `dist/packages/NAME/` is laid out as the package NAME is when it is published: `dist/` and `bin/`.
 * - `dist/entries/` has a file for each entry point, so that one pattern in `exports` names them all.
 */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { withConstants } from "./constants.js";

process.chdir(fileURLToPath(new URL("../..", import.meta.url)));
rmSync("dist", { recursive: true, force: true });

const manifests = readdirSync("packages").map((name) => ({
  ...JSON.parse(readFileSync(`packages/${name}/package.json`, "utf8")),
  name,
}));
/** Each entry point: `quorate/SUBPATH`, the package it is of, and its source there. */
const entries = manifests.flatMap(({ name, exports }) =>
  Object.entries(exports)
    .filter(([, target]) => typeof target === "object")
    .map(([key, target]) => ({
      subpath: join(name, key),
      name,
      source: join("packages", name, target["@quorate/source"]),
    })),
);

await Promise.all(
  manifests.map(({ name }) =>
    build({
      entryPoints: entries.filter((entry) => entry.name === name).map(({ source }) => source),
      outbase: `packages/${name}/src`,
      outdir: `dist/packages/${name}/dist`,
      bundle: true,
      splitting: true,
      packages: "external",
      format: "esm",
      platform: "node",
      target: "node20",
      logLevel: "warning",
    }),
  ),
);

// The sources are written for `isolatedDeclarations`: a declaration needs no types of other files.
const tsc = fileURLToPath(import.meta.resolve("typescript/package.json"));
execFileSync(process.execPath, [join(dirname(tsc), "bin/tsc"), "-p", "tools/one-package"], {
  stdio: "inherit",
});
for (const { name, files } of manifests) {
  cpSync(`dist/types/${name}/src`, `dist/packages/${name}/dist`, { recursive: true });
  // What is published as it stands: commands, pages.
  for (const folder of files.filter((each) => each !== "dist" && each !== "src")) {
    cpSync(`packages/${name}/${folder}`, `dist/packages/${name}/${folder}`, { recursive: true });
  }
}
rmSync("dist/types", { recursive: true });

for (const { subpath, name, source } of entries) {
  const path = join("dist/entries", subpath);
  const target = join(
    `dist/packages/${name}/dist`,
    relative(`packages/${name}/src`, source),
  ).replace(/\.ts$/, ".js");
  const from = JSON.stringify(relative(dirname(path), target));
  const hasDefault = /^export default |^export \{ default/m.test(readFileSync(source, "utf8"));
  const code = `export * from ${from};\n${hasDefault ? `export { default } from ${from};\n` : ""}`;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.js`, code);
  writeFileSync(`${path}.d.ts`, code);
}

// What the packages import of each other is in this one package; what they name their protocols stays.
for (const file of readdirSync("dist/packages", { recursive: true })) {
  if (!/\.(js|d\.ts)$/.test(file)) continue;
  const path = join("dist/packages", file);
  const code = withConstants(readFileSync(path, "utf8"));
  writeFileSync(path, code.replaceAll(/((?:from|import) ?\(?)"@quorate\//g, '$1"quorate/'));
}
