/**
 * Packs the running copy of Quorate into tarballs. A project that depends on them by path never
 * requests Quorate from a registry, where its names may belong to someone else.
 */
import { exec, execFile } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { copyFile, cp, mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { ClusterError } from "@quorate/cluster";
import { messageOf } from "@quorate/runtime/options/internal";

/** The fields of a package.json that packing reads. */
interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly files: readonly string[];
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  /** In a packed manifest: the Quorate packages that were removed from `dependencies`. */
  readonly vendoredDependencies?: readonly string[];
}

interface Installed {
  readonly directory: string;
  readonly manifest: Manifest;
}

/** Packages by name. */
type Packages = ReadonlyMap<string, Installed>;

const SCOPE = "@quorate/";
/** From `dist/packages/NAME` to the root of the all-in-one package. */
const ALL_IN_ONE_ROOT = "../../..";
/** Exists only in a clone. It adds the manual and the commit, which an installed package has. */
const COMPLETE_COPY = "tools/packaging/src/complete-copy.ts";
/** Fields that only a clone needs. npm runs a `prepare` script even with `--ignore-scripts`. */
const DEVELOPMENT_FIELDS = new Set(["scripts", "devDependencies", "devEngines"]);

/**
 * Writes the tarballs to `output`, and resolves with their file names by package name: either
 * `quorate`, or `@quorate/reference-cluster` and the Quorate packages that it needs.
 *
 * @param ownDirectory the directory of this package, which contains `dist`
 * @throws {ClusterError} `bad-input` if `npm pack` fails.
 */
export async function vendorQuorate(
  ownDirectory: string,
  output: string,
): Promise<ReadonlyMap<string, string>> {
  const isAllInOne = !existsSync(join(ownDirectory, "package.json"));
  const root = join(ownDirectory, isAllInOne ? ALL_IN_ONE_ROOT : ".");
  const packages = withDependencies(root);
  const staging = await mkdtemp(join(tmpdir(), "quorate-init-"));
  try {
    for (const [name, each] of packages) await stage(each, join(staging, stemOf(name)));
    if (existsSync(join(root, COMPLETE_COPY))) {
      const args = [COMPLETE_COPY, join(staging, "quorate")];
      await promisify(execFile)(process.execPath, args, { cwd: root });
    }
    await npmPack([...packages.keys()].map(stemOf), staging);
    await mkdir(output, { recursive: true });
    const tarballs = new Map<string, string>();
    for (const [name, { manifest }] of packages) {
      const tarball = `${stemOf(name)}.tgz`;
      const packed = join(staging, `${stemOf(name)}-${manifest.version}.tgz`);
      await copyFile(packed, join(output, tarball));
      tarballs.set(name, tarball);
    }
    return tarballs;
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

/** Returns a package's name as it appears in the name of its tarball: `quorate-raft`. */
function stemOf(name: string): string {
  return name.replace(SCOPE, "quorate-");
}

function withDependencies(root: string): Packages {
  const packages = new Map<string, Installed>();
  const visit = (path: string): void => {
    const manifest = JSON.parse(readFileSync(path, "utf8")) as Manifest;
    packages.set(manifest.name, { directory: dirname(path), manifest });
    for (const name of quorateDependencies(manifest)) {
      if (!packages.has(name)) visit(createRequire(path).resolve(`${name}/package.json`));
    }
  };
  visit(join(root, "package.json"));
  return packages;
}

function quorateDependencies({
  dependencies = {},
  vendoredDependencies,
}: Manifest): readonly string[] {
  return vendoredDependencies ?? Object.keys(dependencies).filter((name) => name.startsWith(SCOPE));
}

/**
 * Copies the published files of a package. Its manifest loses the dependencies on Quorate's other
 * packages, which npm would look up in the registry even though the project lists their tarballs.
 */
async function stage({ directory, manifest }: Installed, target: string): Promise<void> {
  for (const file of [...manifest.files, "LICENSE", "README.md"]) {
    const source = join(directory, file);
    if (existsSync(source)) await cp(source, join(target, file), { recursive: true });
  }
  const staged = {
    ...Object.fromEntries(Object.entries(manifest).filter(([key]) => !DEVELOPMENT_FIELDS.has(key))),
    dependencies: thirdParty(manifest.dependencies),
    peerDependencies: thirdParty(manifest.peerDependencies),
    vendoredDependencies: quorateDependencies(manifest),
  };
  await writeFile(join(target, "package.json"), `${JSON.stringify(staged, null, 2)}\n`);
}

function thirdParty(ranges: Manifest["dependencies"] = {}): object {
  return Object.fromEntries(Object.entries(ranges).filter(([name]) => !name.startsWith(SCOPE)));
}

async function npmPack(directories: readonly string[], cwd: string): Promise<void> {
  // On Windows, only a shell starts npm. Without "./", npm would take a directory for a package name.
  const paths = directories.map((directory) => `./${directory}`).join(" ");
  try {
    await promisify(exec)(`npm pack --loglevel=error --pack-destination=. ${paths}`, { cwd });
  } catch (error) {
    const message = `cannot pack Quorate for the project; check that npm works: ${messageOf(error)}`;
    throw new ClusterError("bad-input", message);
  }
}
