/**
 * `node --conditions=@quorate/source e2e/package-tests/src/keep-release.ts
 * CHECKOUT DIRECTORY`: records the release in CHECKOUT in DIRECTORY: the examples of its READMEs,
 * the flags of its commands, and the routes of its gateway.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { examplesIn, withScopedNames } from "./code-blocks.ts";
import { commandFlags } from "./command-flags.ts";
import { gatewayRoutes } from "./gateway-routes.ts";
import { publicPackages } from "@quorate/packaging/workspace";

const [checkout, directory] = process.argv.slice(2);
if (checkout === undefined || directory === undefined) throw new Error("usage: CHECKOUT DIRECTORY");
const root = resolve(checkout);

const examples = join(directory, "examples");
mkdirSync(examples, { recursive: true });
for (const parent of [root, ...publicPackages(root).map((one) => one.folder)]) {
  for (const name of readdirSync(parent).filter((one) => /^README.*\.md$/.test(one))) {
    const title = [
      parent === root ? "quorate" : basename(parent),
      ...name.split(".").slice(1, -1),
    ].join("-");
    const blocks = examplesIn(readFileSync(join(parent, name), "utf8"));
    for (const [index, { code, language }] of blocks.entries()) {
      const file = `${title}-${index + 1}.${language === "ts" ? "ts" : "mjs"}`;
      writeFileSync(join(examples, file), `${withScopedNames(code)}\n`);
    }
  }
}

const surface = join(directory, "surface");
mkdirSync(surface, { recursive: true });
const write = (name: string, lines: readonly string[]) =>
  writeFileSync(join(surface, `${name}.txt`), `${lines.join("\n")}\n`);
write("commands", await commandFlags(root));
write("routes", await gatewayRoutes(root));
