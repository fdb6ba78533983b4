import { cpSync, existsSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { run } from "./command.ts";

const TIMEOUT_MS = 900_000;

/** A copy of the files of this repository, for commands that change or rebuild them. */
export class WorkspaceCopy {
  readonly directory: string;

  private constructor(directory: string) {
    this.directory = directory;
  }

  /** Same as `clone`, and installs the dependencies. */
  static async create(directory: string): Promise<WorkspaceCopy> {
    const copy = await WorkspaceCopy.clone(directory);
    await copy.run("pnpm", ["install", "--frozen-lockfile", "--prefer-offline"]);
    return copy;
  }

  /** The files of an earlier commit, without git. In a shallow clone, run `git fetch --unshallow`. */
  static async ofCommit(commit: string, directory: string): Promise<WorkspaceCopy> {
    const archive = join(directory, "sources.tar");
    await new WorkspaceCopy(ROOT).run("git", ["archive", "--output", archive, commit]);
    const copy = new WorkspaceCopy(directory);
    await copy.run("tar", ["xf", archive]);
    return copy;
  }

  /** Copies every file that git does not ignore, and commits them. */
  static async clone(directory: string): Promise<WorkspaceCopy> {
    const listArgs = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    const files = await new WorkspaceCopy(ROOT).run("git", listArgs);
    for (const file of files.split("\0")) {
      if (file !== "" && existsSync(join(ROOT, file)))
        cpSync(join(ROOT, file), join(directory, file));
    }
    const copy = new WorkspaceCopy(directory);
    const author = ["-c", "user.name=Test", "-c", "user.email=test@example.com"];
    await copy.run("git", ["init", "--quiet", "--initial-branch=main"]);
    await copy.run("git", ["add", "--all"]);
    await copy.run("git", [...author, "commit", "--quiet", "--message=Copy"]);
    return copy;
  }

  /** Resolves with the command's standard output. @throws Error with all output, if it fails. */
  async run(
    program: string,
    args: readonly string[],
    env: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    const result = await run(program, args, { cwd: this.directory, timeoutMs: TIMEOUT_MS, env });
    if (result.exitCode !== 0) throw new Error(result.report);
    return result.stdout;
  }
}
