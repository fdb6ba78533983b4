import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { transform } from "esbuild";
import { type Example, EXAMPLE_LIBRARIES } from "./code-blocks.ts";
import { type CommandResult, ownPort, run, withOwnPorts } from "./command.ts";

const INSTALL_TIMEOUT_MS = 600_000;
const RUN_TIMEOUT_MS = 240_000;

/** The settings of a careful user. Without `skipLibCheck`, our declarations are checked too. */
const TSCONFIG = {
  compilerOptions: {
    target: "es2022",
    module: "nodenext",
    types: ["node"],
    noEmit: true,
    strict: true,
  },
  include: ["*.mts"],
};

/** An application outside the repository, as `npm init -y` creates it. */
export class InstalledApp {
  readonly folder: string;

  private constructor(directory: string) {
    this.folder = directory;
  }

  /** @param fields Additional fields of its package.json. */
  static async create(directory: string, fields: object = {}): Promise<InstalledApp> {
    await mkdir(directory);
    const app = { name: "app", version: "1.0.0", type: "commonjs", ...fields };
    await writeFile(join(directory, "package.json"), JSON.stringify(app));
    return new InstalledApp(directory);
  }

  /** Runs a package manager in the app. @throws Error with its output, if it fails. */
  async install(command: string, ...args: readonly string[]): Promise<void> {
    const options = { cwd: this.folder, timeoutMs: INSTALL_TIMEOUT_MS };
    const { exitCode, report } = await run(command, args, options);
    if (exitCode !== 0) throw new Error(report);
  }

  /** Runs `npm install` without requests that the installation does not need. */
  npmInstall(...specs: readonly string[]): Promise<void> {
    return this.install("npm", "install", "--no-audit", "--no-fund", "--prefer-offline", ...specs);
  }

  /** Writes a file of the app. An object is written as JSON. */
  async write(file: string, content: string | object): Promise<void> {
    const path = join(this.folder, file);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, typeof content === "string" ? content : JSON.stringify(content));
  }

  /** Copies a file into the app's directory. */
  copy(path: string): Promise<void> {
    return copyFile(path, join(this.folder, basename(path)));
  }

  /** Saves an example as `example.mjs`, and installs the libraries that it imports. */
  async saveExample({ code, language }: Example): Promise<void> {
    const libraries = EXAMPLE_LIBRARIES.filter((name) => code.includes(`from "${name}"`));
    // npm installs this peer with the single package, but for all in one it is optional.
    if (code.includes('from "quorate/opentelemetry"')) libraries.push("@opentelemetry/api@1");
    if (libraries.length > 0) await this.npmInstall(...libraries);
    if (language === "ts") await this.write("example.mts", code);
    const javascript = language === "ts" ? (await transform(code, { loader: "ts" })).code : code;
    await this.write("example.mjs", await withOwnPorts(javascript));
  }

  /** Saves an example, and runs it. */
  async example(code: string, language: Example["language"] = "js"): Promise<CommandResult> {
    await this.saveExample({ code, language });
    const options = { cwd: this.folder, timeoutMs: RUN_TIMEOUT_MS, env: await ownPort() };
    return run(process.execPath, ["example.mjs"], options);
  }

  /** Type-checks the TypeScript example that was saved last. The app needs `@types/node`. */
  async typeCheck(): Promise<CommandResult> {
    await this.write("tsconfig.json", TSCONFIG);
    return this.node([join(ROOT, "node_modules/typescript/bin/tsc")]);
  }

  /** Runs Node.js in the app's directory. */
  node(args: readonly string[], input = ""): Promise<CommandResult> {
    return run(process.execPath, args, { cwd: this.folder, timeoutMs: RUN_TIMEOUT_MS, input });
  }

  /** Runs a command that a package of the app provides. */
  bin(name: string, ...args: readonly string[]): Promise<CommandResult> {
    const options = { cwd: this.folder, timeoutMs: RUN_TIMEOUT_MS };
    return run(join(this.folder, "node_modules/.bin", name), args, options);
  }
}
