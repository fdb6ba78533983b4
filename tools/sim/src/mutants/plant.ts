import { readFile } from "node:fs/promises";
import { extname, join } from "node:path";
import type { Loader, Plugin } from "esbuild";
import { REPOSITORY } from "../target-files.ts";
import type { Mutant } from "./mutant.ts";

/** @throws {Error} `original` does not appear in `source` exactly once. */
export function mutated(source: string, { bug, file, original, planted }: Mutant): string {
  const parts = source.split(original);
  if (parts.length === 2) return parts.join(planted);
  throw new Error(`"${bug}": ${file} has ${parts.length - 1} times: ${original}`);
}

/** Applies a mutant to a bundle. The build fails if the bundle does not contain its file. */
export function planting(mutant: Mutant): Plugin {
  const path = join(REPOSITORY, mutant.file);
  return {
    name: "mutant",
    setup: (building) => {
      let isPlanted = false;
      building.onLoad({ filter: /\.ts$/ }, async ({ path: loaded }) => {
        if (loaded !== path) return undefined;
        isPlanted = true;
        const contents = mutated(await readFile(path, "utf8"), mutant);
        return { contents, loader: extname(path).slice(1) as Loader };
      });
      building.onEnd(() => {
        if (!isPlanted) throw new Error(`"${mutant.bug}": the target does not use ${mutant.file}`);
      });
    },
  };
}
