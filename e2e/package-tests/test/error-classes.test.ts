import { readdirSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { compileFunction } from "node:vm";
import { mayHaveBeenApplied, QuorateError } from "@quorate/runtime/errors";
import { build } from "esbuild";
import { beforeAll, describe, expect, it } from "vitest";
import { publicPackages } from "@quorate/packaging/workspace";

const ERROR_CLASS = /^export class (\w+) extends \w*Error\b/gm;

/**
 * Every error class that is in an `*-error.ts` file or exported by an entry point. Found in the source
 * text, because importing all entry points takes seconds and some of them are programs.
 */
async function exportedErrorClasses() {
  const found = [];
  for (const { folder, manifest } of publicPackages()) {
    const entries = Object.values(manifest.exports).flatMap((to) => to["@quorate/source"] ?? []);
    const text = entries.map((entry) => readFileSync(join(folder, entry), "utf8")).join("");
    const exported = (text.match(/^export (\{[^}]*\}|class \w+)/gm) ?? []).join().split(/\W/);
    const paths = readdirSync(join(folder, "src"), { recursive: true });
    for (const path of paths.filter((one) => one.endsWith(".ts"))) {
      const file = join(folder, "src", path);
      for (const [, name] of readFileSync(file, "utf8").matchAll(ERROR_CLASS)) {
        if (!path.endsWith("-error.ts") && !exported.includes(name)) continue;
        found.push({ name, file, original: (await import(file))[name] });
      }
    }
  }
  return found;
}

/** The codes that the file of an error class declares, in its union type and in a constant. */
function codesIn(file) {
  const lists = readFileSync(file, "utf8").match(/(type \w+Code|_CODES) =[^;]*;/g) ?? [];
  return [...lists.join().matchAll(/"([a-z-]+)"/g)].map(([, code]) => code);
}

/** Loads a second copy of each class, and of the base class, from a minified CommonJS bundle. */
async function withCopies(classes) {
  const exports = classes.map(
    ({ name, file }, index) => `export { ${name} as copy${index} } from ${JSON.stringify(file)};`,
  );
  const { outputFiles } = await build({
    stdin: { contents: exports.join("\n"), resolveDir: import.meta.dirname },
    conditions: ["@quorate/source"],
    bundle: true,
    minify: true,
    platform: "node",
    write: false,
    logLevel: "silent",
  });
  const module = { exports: {} };
  const load = compileFunction(outputFiles[0].text, ["module", "require"]);
  load(module, createRequire(import.meta.url));
  return classes.map((one, index) => ({ ...one, copy: module.exports[`copy${index}`] }));
}

describe("exported error classes", () => {
  let classes;
  const namesWhere = (holds) => classes.filter(holds).map(({ name }) => name);

  beforeAll(async () => {
    classes = await withCopies(await exportedErrorClasses());
  });

  it("extend QuorateError", () => {
    expect(namesWhere(() => true)).toEqual(expect.arrayContaining(["KvError", "LockLost"]));
    expect(namesWhere(({ copy }) => !(new copy("a", "b") instanceof QuorateError))).toEqual([]);
  });

  it("match an error from another copy exactly when it is of that class or a subclass", () => {
    for (const { name, original, copy } of classes) {
      expect(copy).not.toBe(original);
      const error = new copy("a", "b");
      const ancestors = namesWhere((other) => other.copy.prototype.isPrototypeOf(error));
      const matches = namesWhere((other) => error instanceof other.original);
      expect({ name, matches }).toEqual({ name, matches: ancestors });
    }
  });

  // A new code must be put on one side. After checking every place that throws it, run `vitest -u`.
  it("say for each code whether a write may have been applied, also in another copy", async () => {
    const lines = classes.flatMap(({ name, file, original, copy }) => {
      const codes = codesIn(file).filter((code) => new original(code, "", "").code === code);
      const answers = (errorClass) =>
        codes.map((code) => mayHaveBeenApplied(new errorClass(code, "", "")));
      expect(answers(copy), name).toEqual(answers(original));
      const where = (answer) => codes.filter((_, at) => answers(original)[at] === answer).join(" ");
      return codes.length > 0 ? `${name}\n  maybe: ${where(true)}\n  never: ${where(false)}\n` : [];
    });
    const table = lines.toSorted().join("").replaceAll(" \n", "\n");
    await expect(table).toMatchFileSnapshot("error-effects.txt");
  });

  it("assume an effect for a code that a newer process has sent", () => {
    const denying = namesWhere(({ original }) => {
      const error = new original("a-new-code", "", "");
      return error.code === "a-new-code" && !mayHaveBeenApplied(error);
    });
    expect(denying).toEqual(["ConsistentHashingError"]);
  });
});
