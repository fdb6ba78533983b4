import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type CommandResult, ownPort, run } from "./command.ts";
import { ROOT } from "./workspace.ts";

const INSTALL_TIMEOUT_MS = 600_000;
const COMPILE_TIMEOUT_MS = 120_000;
const RUN_TIMEOUT_MS = 120_000;

/** Of a careful user's app; declarations of libraries are checked, so ours as well. */
const TSCONFIG = {
  compilerOptions: {
    ...{ target: "es2022", module: "nodenext", types: ["node"], noEmit: true },
    ...{ strict: true, noImplicitAny: false, allowJs: true, checkJs: true },
  },
  include: ["*.mjs"],
};

/** An app outside the repository, made as `npm init -y` makes one. */
export class InstalledApp {
  readonly folder: string;

  private constructor(folder: string) {
    this.folder = folder;
  }

  /** @param fields Of its package.json, beside those of `npm init -y`. */
  static async create(folder: string, fields: object = {}): Promise<InstalledApp> {
    await mkdir(folder);
    const app = { name: "app", version: "1.0.0", type: "commonjs", ...fields };
    await writeFile(join(folder, "package.json"), JSON.stringify(app));
    return new InstalledApp(folder);
  }

  /** Runs a package manager here. @throws Error with all that it said, when it fails */
  async install(command: string, ...args: readonly string[]): Promise<void> {
    const options = { cwd: this.folder, timeoutMs: INSTALL_TIMEOUT_MS };
    const { exitCode, report } = await run(command, args, options);
    if (exitCode !== 0) throw new Error(report);
  }

  /** Saves `code` as `example.mjs`, and runs it. */
  async example(code: string): Promise<CommandResult> {
    await writeFile(join(this.folder, "example.mjs"), code);
    const options = { cwd: this.folder, timeoutMs: RUN_TIMEOUT_MS, env: ownPort() };
    return run(process.execPath, ["example.mjs"], options);
  }

  /** Type-checks the example that was saved last. It needs `@types/node` in the app. */
  async typeCheck(): Promise<CommandResult> {
    await writeFile(join(this.folder, "tsconfig.json"), JSON.stringify(TSCONFIG));
    const options = { cwd: this.folder, timeoutMs: COMPILE_TIMEOUT_MS };
    return run(process.execPath, [join(ROOT, "node_modules/typescript/bin/tsc")], options);
  }

  /** Runs a file of the app, or what is installed in it, with Node. */
  node(args: readonly string[], input = ""): Promise<CommandResult> {
    const options = { cwd: this.folder, timeoutMs: RUN_TIMEOUT_MS, input };
    return run(process.execPath, args, options);
  }
}
