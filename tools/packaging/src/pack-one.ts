/** `pnpm pack:one`: packs the named packages and their dependencies, ready for `npm install`. */
import { statSync } from "node:fs";
import { join, resolve } from "node:path";
import { parsed, runMain, UsageError } from "@quorate/command-line";
import { pack } from "./pack.ts";
import { pnpm } from "./pnpm.ts";
import { publicPackages, ROOT, withDependencies, type WorkspacePackage } from "./workspace.ts";

const USAGE = "usage: pnpm pack:one <package>... [--out DIRECTORY]";

async function main(): Promise<void> {
  const { values, positionals } = parsed({
    args: process.argv.slice(2),
    allowPositionals: true,
    options: { out: { type: "string" } },
  });
  const wanted = packagesNamed(positionals);
  // pnpm runs scripts in the root; INIT_CWD is the directory in which the user typed the command.
  const directory =
    values.out === undefined
      ? join(ROOT, "tarballs", wanted.map(({ name }) => name).join("+"))
      : resolve(process.env["INIT_CWD"] ?? ".", values.out);
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() === false) {
    throw new UsageError(`--out must be a directory, but ${directory} is a file`);
  }

  const packages = withDependencies(wanted);
  const filters = packages.map(({ manifest }) => `--filter=${manifest.name}`);
  pnpm(ROOT, "exec", "turbo", "run", "build", "--output-logs=errors-only", ...filters);
  const tarballs = packages.map(({ name, folder }) => {
    const tarball = join(directory, `quorate-${name}.tgz`);
    pack(folder, tarball);
    return tarball;
  });
  process.stderr.write(
    `Packed ${packages.map(({ name }) => name).join(", ")}. In your app, run:\n`,
  );
  process.stdout.write(`npm install ${tarballs.map(shellWord).join(" ")}\n`);
}

function packagesNamed(names: readonly string[]): readonly WorkspacePackage[] {
  const all = publicPackages();
  const choices = `choose from ${all.map(({ name }) => name).join(", ")}`;
  if (names.length === 0) throw new UsageError(`no package named; ${choices}`);
  return names.map((given) => {
    const found = all.find(({ name, manifest }) => given === name || given === manifest.name);
    if (!found) throw new UsageError(`unknown package ${JSON.stringify(given)}; ${choices}`);
    return found;
  });
}

function shellWord(path: string): string {
  if (/^[\w@+:./\\-]+$/.test(path)) return path;
  // cmd.exe does not remove single quotes.
  return process.platform === "win32" ? `"${path}"` : `'${path.replaceAll("'", "'\\''")}'`;
}

await runMain(main, USAGE);
