import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, sep } from "node:path";

/**
 * Embeds the code that was inlined from other packages in the source maps in `dist`. The maps only
 * point to the package's own sources, because `src` is published with them.
 */
export function embedInlinedSources(): void {
  for (const file of readdirSync("dist", { recursive: true, encoding: "utf8" })) {
    if (!file.endsWith(".js.map")) continue;
    const path = join("dist", file);
    const map = JSON.parse(readFileSync(path, "utf8")) as { readonly sources: readonly string[] };
    const sourcesContent = map.sources
      .map((source) => join(dirname(path), source))
      .map((source) => (source.startsWith(`..${sep}`) ? readFileSync(source, "utf8") : null));
    if (sourcesContent.every((content) => content === null)) continue;
    writeFileSync(path, JSON.stringify({ ...map, sourcesContent }));
  }
}
