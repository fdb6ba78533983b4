import { execFileSync } from "node:child_process";
import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { examplesIn } from "./code-blocks.ts";
import { PREVIOUS_RELEASE } from "./previous-release.ts";
import { instructionsIn } from "./tutorial.ts";

const PAGES = [":(glob)*.md", ":(glob)packages/*/*.md", ":(glob)docs/**/*.md"];
const TUTORIAL = ["", "-jobs", "-machines"].map((end) => `docs/build-your-own-cluster${end}.md`);
const NAMED_IMPORT = /import (?:type )?\{([^}]*)\} from "(@?quorate\/[^"]+)"/g;
/** A script for browsers, which has no declarations. */
const UNTYPED = /\/cluster\/page$/;

/**
 * Returns the programs of the previous release's manual by file name: its `ts` blocks, the files of
 * its tutorial, and `imported-names.ts`, which covers the imports of fragments and of JavaScript.
 *
 * @param scratch A directory to create, which the caller removes.
 */
export function previousPrograms(scratch: string): ReadonlyMap<string, string> {
  const pages = extractPages(scratch);
  const programs = new Map<string, string>();
  for (const [path, markdown] of pages) {
    for (const [index, { code, language }] of examplesIn(markdown).entries()) {
      if (language === "ts") programs.set(`${path.replaceAll(/\W/g, "-")}-${index + 1}.ts`, code);
    }
  }
  for (const step of instructionsIn(TUTORIAL.map((path) => pages.get(path)).join("\n"))) {
    if (step.kind === "save") programs.set(step.name, step.content);
  }
  return programs.set("imported-names.ts", importsIn([...pages.values()].join("\n")));
}

function extractPages(scratch: string): ReadonlyMap<string, string> {
  mkdirSync(scratch);
  const archive = join(scratch, "pages.tar");
  execFileSync("git", ["archive", "-o", archive, PREVIOUS_RELEASE, ...PAGES], { cwd: ROOT });
  execFileSync("tar", ["xf", archive], { cwd: scratch });
  const paths = readdirSync(scratch, { recursive: true, encoding: "utf8" }).filter(
    (path) => path.endsWith(".md") && !path.endsWith("CHANGELOG.md"),
  );
  return new Map(paths.map((path) => [path, readFileSync(join(scratch, path), "utf8")]));
}

/** Returns a module that imports each name that `markdown` imports from Quorate. */
function importsIn(markdown: string): string {
  const imports = [...markdown.matchAll(NAMED_IMPORT)]
    .filter(([, , from]) => !UNTYPED.test(from!))
    .flatMap(([, names, from]) =>
      Array.from(names!.matchAll(/(?:type )?(\w+)(?: as \w+)?/g), ([, name]) => ({ name, from })),
    );
  return imports
    .map(({ name, from }, index) => `import type { ${name} as _${index} } from "${from}";\n`)
    .join("");
}
