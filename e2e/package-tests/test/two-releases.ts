import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { build } from "esbuild";
import { onTestFinished } from "vitest";
import { PREVIOUS_RELEASE } from "../src/previous-release.ts";

const PACKAGES = [
  "runtime",
  "transport",
  "wal",
  "replication",
  "raft",
  "paxos",
  "kv",
  "leaderless-store",
  "distributed-lock",
  "message-queue",
  "transactions",
  "records",
  "stream",
];

/** The queue of 0.3.0 imports fzstd, which is not installed. No drill sends it a zstd batch. */
const WITHOUT_FZSTD = {
  name: "without-fzstd",
  setup(it) {
    it.onResolve({ filter: /^fzstd$/ }, ({ path }) => ({ path, namespace: "absent" }));
    it.onLoad({ filter: /^/, namespace: "absent" }, () => ({ contents: "export let Decompress;" }));
  },
};

/**
 * Bundles a program with the sources of the packages under `root`. It can import a private module
 * as `@quorate/NAME/src/PATH`.
 */
async function bundle(program, root, outfile, moved = {}) {
  const resolve = ({ path }) => {
    const [, name, ...subpath] = path.split("/");
    const directory = join(root, "packages", name);
    if (subpath[0] === "src") {
      const source = subpath.slice(1).join("/");
      return { path: join(directory, "src", moved[source] ?? source) };
    }
    const { exports } = JSON.parse(readFileSync(join(directory, "package.json"), "utf8"));
    return { path: join(directory, exports[[".", ...subpath].join("/")]["@quorate/source"]) };
  };
  await build({
    entryPoints: [join(import.meta.dirname, "programs", program)],
    outfile,
    bundle: true,
    platform: "node",
    format: "esm",
    target: "node26",
    // Optional peers, which are loaded on demand.
    external: ["@aws-sdk/*"],
    nodePaths: ["kv", "message-queue", "records", "stream"].map((name) =>
      join(ROOT, "packages", name, "node_modules"),
    ),
    plugins: [
      { name: "sources", setup: (it) => it.onResolve({ filter: /^@quorate\// }, resolve) },
      WITHOUT_FZSTD,
    ],
  });
}

/**
 * Returns a new directory with `old.mjs`, bundled with the sources of `release`, and `new.mjs`. The
 * program may use only names and options that both have.
 *
 * @param moved For a private module whose `PATH` has changed since `release`, the earlier one.
 */
export async function bundleBoth(
  program: string,
  release = PREVIOUS_RELEASE,
  moved: Record<string, string> = {},
): Promise<string> {
  const scratch = mkdtempSync(join(tmpdir(), "upgrade-"));
  const paths = PACKAGES.flatMap((name) => [
    `packages/${name}/src`,
    `packages/${name}/package.json`,
  ]);
  execFileSync("git", ["archive", "-o", join(scratch, "old.tar"), release, ...paths], {
    cwd: ROOT,
  });
  execFileSync("tar", ["xf", "old.tar"], { cwd: scratch });
  await bundle(program, scratch, join(scratch, "old.mjs"), moved);
  await bundle(program, ROOT, join(scratch, "new.mjs"));
  return scratch;
}

export async function startProcess(file: string, settings: Record<string, unknown>) {
  const child = fork(file, [JSON.stringify(settings)], { execArgv: [], serialization: "advanced" });
  const exit = once(child, "exit");
  const stop = () => (child.kill("SIGKILL"), exit);
  onTestFinished(stop);
  const response = async () => {
    const [message] = await Promise.race([once(child, "message"), exit]);
    if (typeof message === "object" && message) return message.result;
    throw new Error(`the process with ${JSON.stringify(settings)} has exited`);
  };
  await response();
  return { call: (name, argument) => (child.send({ name, argument }), response()), stop };
}
