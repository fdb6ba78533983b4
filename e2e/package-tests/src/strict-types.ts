import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { type CommandResult, run } from "./command.ts";

const TIMEOUT_MS = 120_000;

const TSCONFIG = {
  compilerOptions: {
    target: "esnext",
    module: "nodenext",
    types: ["node"],
    typeRoots: [join(ROOT, "node_modules/@types")],
    noEmit: true,
    skipLibCheck: true,
    strict: true,
    exactOptionalPropertyTypes: true,
    noUncheckedIndexedAccess: true,
    // Node.js can run a file only if removing its types is enough.
    erasableSyntaxOnly: true,
    verbatimModuleSyntax: true,
    allowImportingTsExtensions: true,
    // The types of imported JavaScript are inferred.
    allowJs: true,
  },
  include: ["*.ts"],
};

/** Type-checks the TypeScript files of a directory. It fails if there are none. */
export async function checkStrictTypes(cwd: string): Promise<CommandResult> {
  await writeFile(join(cwd, "tsconfig.json"), JSON.stringify(TSCONFIG));
  const tsc = join(ROOT, "node_modules/typescript/bin/tsc");
  // Each further checker would resolve the packages' types again.
  return run(process.execPath, [tsc, "--checkers", "1"], { cwd, timeoutMs: TIMEOUT_MS });
}
