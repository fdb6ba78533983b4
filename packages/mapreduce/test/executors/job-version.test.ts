import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished, vi } from "vitest";
import { currentVersion, loadRelease } from "../../src/executors/job-version.ts";

/** Returns the URL of a directory with a release, and the link `current` to it. */
function deploy(): string {
  const directory = realpathSync(mkdtempSync(join(tmpdir(), "quorate version-")));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  mkdirSync(join(directory, "release"));
  const files = { job: 'import "./a.js"; import "./b.js";', a: 'import "./c.js";', b: "b", c: "c" };
  for (const [name, code] of Object.entries(files)) {
    writeFileSync(join(directory, `release/${name}.js`), code);
  }
  symlinkSync("release", join(directory, "current"));
  return pathToFileURL(directory).href;
}

it("a job has the digests that journals have stored, in any directory", () => {
  const root = deploy();
  expect(currentVersion(`${root}/current/job.js?fresh`)).toEqual({
    url: `${root}/release/job.js?fresh`,
    digests: ["vQYDUDm_", "mLTvjWZ-", "PiPoFgA5", "Ln0sA6lQ"],
  });
});

it("a link stays a link if Node.js preserves links", () => {
  const module = `${deploy()}/current/job.js`;
  vi.stubEnv("NODE_OPTIONS", "--preserve-symlinks");
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(currentVersion(module)?.url).toBe(module);
});

it.each(["my-jobs/bill", "data:text/javascript,", "file:///missing.js"])(
  "%s has no version, because it is not a file",
  (module) => expect(currentVersion(module)).toBeUndefined(),
);

it.each([
  ["throws is not run again", undefined, ["release"]],
  ["misses an import is retried", "MODULE_NOT_FOUND", ["release", "current"]],
])("a TypeScript module that %s through its link", async (_, code, directories) => {
  const root = deploy();
  writeFileSync(new URL(`${root}/release/job.ts`), "");
  const load = vi.fn<() => void>().mockRejectedValue(new Error("cannot load", { cause: { code } }));
  await expect(loadRelease(`${root}/current/job.ts`, undefined, load)).rejects.toThrow(
    "cannot load",
  );
  expect(load.mock.calls).toEqual(directories.map((name) => [`${root}/${name}/job.ts`]));
});
