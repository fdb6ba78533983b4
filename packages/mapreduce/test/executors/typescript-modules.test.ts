import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";

/** Runs without a loader. Prints how often each module ran, and its export or its error's name. */
const PROGRAM = `
  import { importModule } from "@quorate/runtime/command-line/internal";
  for (const url of process.argv.slice(1)) {
    globalThis.runs = 0;
    const loading = importModule(url, () => import("jiti"));
    const result = await loading.then((module) => module.default, (error) => error.name);
    console.log(globalThis.runs + " " + result);
  }`;

const FORMS: readonly (readonly [code: string, result: string])[] = [
  ['const dish: string = "soup";', "soup"],
  ['import { dish } from "./settings.ts";', "soup"],
  ['import { dish } from "./settings.js";', "soup"],
  ['import { dish } from "./settings";', "soup"],
  ['import { dish, Dish } from "./settings.ts";', "soup"],
  ['import { dish } from "@/settings";', "soup"],
  ['import dish from "./dish.json";', "soup"],
  ['enum Dishes { Soup = "soup" }\nconst dish = Dishes.Soup;', "soup"],
  ['const { dish } = new (class { constructor(readonly dish: string) {} })("soup");', "soup"],
  ['const dish = JSON.parse("{");', "SyntaxError"],
  ['const dish = await import("./missing.js");', "Error"],
];

it("loads every ordinary form of TypeScript, and runs a module once even if it throws", async () => {
  const root = mkdtempSync(join(tmpdir(), "quorate modules (1) "));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const urls = ["module", "commonjs"].flatMap((type) => {
    mkdirSync(join(root, type));
    const write = (name: string, text: string): string => {
      writeFileSync(join(root, type, name), text);
      return pathToFileURL(join(root, type, name)).href;
    };
    write("package.json", JSON.stringify({ type }));
    write("tsconfig.json", JSON.stringify({ compilerOptions: { paths: { "@/*": ["./*"] } } }));
    write("dish.json", '["soup"]');
    write("settings.ts", 'export type Dish = string;\nexport const dish: Dish = "soup";');
    const compiled = write(
      "compiled.cjs",
      'runs++; exports.__esModule = true; exports.default = "soup";',
    );
    return [
      compiled,
      ...FORMS.map(([code], at) => write(`${at}.ts`, `runs++;\n${code}\nexport default dish;`)),
    ];
  });
  const { stdout, stderr } = await promisify(execFile)(
    process.execPath,
    ["--input-type=module", "--eval", PROGRAM, ...urls],
    { cwd: import.meta.dirname, env: { ...process.env, NODE_OPTIONS: "", JITI_FS_CACHE: "false" } },
  );
  const expected = ["1 soup", ...FORMS.map(([, result]) => `1 ${result}`)];
  expect(stdout.trim().split("\n")).toEqual([...expected, ...expected]);
  expect(stderr).toBe("");
});
