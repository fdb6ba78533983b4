/** Compiles an app that has one direct dependency, in the layout that pnpm gives it. */
import { cpSync, mkdirSync, realpathSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { publicPackages, ROOT, type WorkspacePackage } from "@quorate/packaging/workspace";
import { API, type Project } from "typescript/sync";
import { run } from "./command.ts";
import { exportResults } from "./export-results.ts";

const TIMEOUT_MS = 60_000;

/** The built declarations of all packages. Each resolves only its dependencies, and no peer. */
export class PackageStore {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
    for (const { folder, manifest } of publicPackages()) {
      const modules = this.#modulesOf(manifest.name);
      const copy = join(modules, manifest.name);
      // A link to the workspace would expose the development dependencies.
      cpSync(join(folder, "dist"), join(copy, "dist"), { recursive: true, filter: hasTypes });
      cpSync(join(folder, "package.json"), join(copy, "package.json"));
      for (const name of Object.keys(manifest.dependencies ?? {})) {
        const target = name.startsWith("@quorate/")
          ? join(this.#modulesOf(name), name)
          : realpathSync(join(folder, "node_modules", name));
        link(target, join(modules, name));
      }
    }
  }

  /** Creates an app with the settings of `tsc --init`, Node's types and `skipLibCheck: false`. */
  async createApp({ name, manifest }: WorkspacePackage): Promise<string> {
    const app = join(this.#directory, name);
    const installed = join("node_modules", manifest.name);
    link(join(this.#modulesOf(manifest.name), manifest.name), join(app, installed));
    link(join(ROOT, "node_modules/@types/node"), join(app, "node_modules/@types/node"));
    writeFileSync(join(app, "package.json"), JSON.stringify({ type: "module" }));
    const tsc = join(ROOT, "node_modules/typescript/bin/tsc");
    const args = [tsc, "--init", "--types", "node", "--skipLibCheck", "false"];
    const { exitCode, report } = await run(process.execPath, args, {
      cwd: app,
      timeoutMs: TIMEOUT_MS,
    });
    if (exitCode !== 0) throw new Error(report);
    return app;
  }

  #modulesOf(name: string): string {
    return join(this.#directory, "node_modules/.pnpm", name.replace("/", "+"), "node_modules");
  }
}

/** Returns a program that exports the results of an entry point. See `exportResults`. */
export function programFor(
  app: string,
  importPath: string,
  isWanted: (name: string) => boolean,
): string {
  const header = `import * as entry from "${importPath}";`;
  return compile(app, header, ({ checker }, file) => {
    const entry = checker.getTypeAtPosition(file, header.indexOf("entry"))!;
    return header + exportResults(entry, checker, isWanted);
  });
}

/** Returns the compiler's errors in a program, and in the declarations that it imports. */
export function compileErrors(app: string, code: string): readonly string[] {
  return compile(app, code, ({ program }, main) => {
    // Checking the types of JavaScript and Node.js would take most of the time.
    const files = program
      .getSourceFileNames()
      .filter((file) => !/\/(lib\.[\w.]+\.d\.ts$|@types\/node\/|undici-types\/)/.test(file));
    return [
      ...program.getProgramDiagnostics(),
      ...files.flatMap((file) => program.getSemanticDiagnostics(file)),
      ...program.getDeclarationDiagnostics(main),
    ].map(
      ({ fileName = main, code: number, text }) =>
        `${relative(app, fileName)} TS${number}: ${text}`,
    );
  });
}

function compile<T>(app: string, code: string, use: (project: Project, file: string) => T): T {
  const file = join(app, "main.ts");
  const config = join(app, "tsconfig.json");
  writeFileSync(file, code);
  const api = new API({ cwd: app });
  try {
    return use(api.createSnapshot({ openProjects: [config] }).getConfiguredProject(config)!, file);
  } finally {
    api.close();
  }
}

function hasTypes(path: string): boolean {
  return path.endsWith(".d.ts") || statSync(path).isDirectory();
}

function link(target: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path, "junction");
}
