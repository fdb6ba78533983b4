/** Compiles an app that has one direct dependency, in the layout that pnpm gives it. */
import { cpSync, mkdirSync, realpathSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { publicPackages, ROOT, type WorkspacePackage } from "@quorate/packaging/workspace";
import { API, type Project, type Snapshot } from "typescript/sync";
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

/** Compiles programs in the apps of a store. It parses the declarations that they share once. */
export class AppCompiler implements Disposable {
  readonly #api = new API();
  #last: { readonly config: string; readonly snapshot: Snapshot } | undefined;

  /** Returns a program that exports the results of an entry point. See `exportResults`. */
  programFor(app: string, importPath: string, isWanted: (name: string) => boolean): string {
    const header = `import * as entry from "${importPath}";`;
    const { checker } = this.#compile(app, header);
    const entry = checker.getTypeAtPosition(mainOf(app), header.indexOf("entry"))!;
    return header + exportResults(entry, checker, isWanted);
  }

  /** Returns the compiler's errors in a program, and in the declarations that it imports. */
  errorsOf(app: string, code: string): readonly string[] {
    const { program } = this.#compile(app, code);
    // Checking the types of JavaScript and Node.js would take most of the time.
    const files = program
      .getSourceFileNames()
      .filter((file) => !/\/(lib\.[\w.]+\.d\.ts$|@types\/node\/|undici-types\/)/.test(file));
    return [
      ...program.getProgramDiagnostics(),
      ...files.flatMap((file) => program.getSemanticDiagnostics(file)),
      ...program.getDeclarationDiagnostics(mainOf(app)),
    ].map(
      ({ fileName = mainOf(app), code: number, text }) =>
        `${relative(app, fileName)} TS${number}: ${text}`,
    );
  }

  [Symbol.dispose](): void {
    this.#api.close();
  }

  #compile(app: string, code: string): Project {
    const config = join(app, "tsconfig.json");
    writeFileSync(mainOf(app), code);
    const previous = this.#last;
    const snapshot =
      previous?.config === config
        ? previous.snapshot.update({
            fileNotifications: { changed: [mainOf(app)] },
            ensurePrograms: true,
          })
        : this.#api.createSnapshot({ openProjects: [config] });
    previous?.snapshot.dispose();
    this.#last = { config, snapshot };
    return snapshot.getConfiguredProject(config)!;
  }
}

function mainOf(app: string): string {
  return join(app, "main.ts");
}

function hasTypes(path: string): boolean {
  return path.endsWith(".d.ts") || statSync(path).isDirectory();
}

function link(target: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path, "junction");
}
