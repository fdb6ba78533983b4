import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { sourceCommit } from "../src/source-commit.ts";
import { ROOT } from "../src/workspace.ts";

it("a clone and its archive have their own commit, and a copy inside a repository has none", () => {
  const cwd = mkdtempSync(join(tmpdir(), "quorate-commit-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const settings = ["user.name=Test", "user.email=test@example.com", "commit.gpgSign=false"];
  const git = (...args) =>
    execFileSync("git", [...settings.flatMap((one) => ["-c", one]), ...args], { cwd });
  const commit = () => {
    git("commit", "--quiet", "--allow-empty", "--message=Test");
    return String(git("rev-parse", "HEAD")).trim();
  };
  cpSync(join(ROOT, ".gitattributes"), join(cwd, ".gitattributes"));
  mkdirSync(join(cwd, "tools/packaging"), { recursive: true });
  writeFileSync(join(cwd, "tools/packaging/archive-commit.txt"), "$Format:%H$\n");
  git("init", "--quiet");
  git("add", "--all");
  const first = commit();
  execFileSync("tar", ["xf", "-"], { cwd, input: git("archive", "--prefix=archive/", "HEAD") });
  cpSync(join(cwd, "tools"), join(cwd, "copy/tools"), { recursive: true });
  const second = commit();

  const found = [".", "archive", "copy"].map((name) => sourceCommit(join(cwd, name)));
  expect(found).toEqual([second, first, undefined]);
});
