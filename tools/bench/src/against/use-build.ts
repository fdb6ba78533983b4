/** Preloaded into a case's processes, so that they import the packages of the build under test. */
import { existsSync } from "node:fs";
import { registerHooks } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

const BUILD = process.env["QUORATE_BUILD"]!;

registerHooks({
  resolve(specifier, context, next) {
    const [scope, name = "", ...subpath] = specifier.split("/");
    if (scope !== "@quorate" || !existsSync(join("packages", name)))
      return next(specifier, context);
    // Internal entry points differ between builds, and a case uses them only to generate its load.
    const build = subpath.at(-1) === "internal" ? "." : BUILD;
    const entry = `${join(build, "dist/entries", name, ...subpath)}.js`;
    return next(pathToFileURL(entry).href, context);
  },
});
