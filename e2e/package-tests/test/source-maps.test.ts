import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, sep } from "node:path";
import { publicPackages } from "@quorate/packaging/workspace";
import { expect, it } from "vitest";

it.each(publicPackages())(
  "the source maps of $name embed exactly the sources that it does not ship",
  ({ folder, manifest }) => {
    const isShipped = (path) =>
      existsSync(path) && manifest.files.some((one) => path.startsWith(join(folder, one) + sep));
    const sources = readdirSync(join(folder, "dist"), { recursive: true })
      .filter((file) => file.endsWith(".map"))
      .map((file) => join(folder, "dist", file))
      .flatMap((file) => {
        const map = JSON.parse(readFileSync(file, "utf8"));
        return map.sources.map((source, index) => ({
          path: join(dirname(file), source),
          isEmbedded: typeof map.sourcesContent?.[index] === "string",
        }));
      });
    expect(sources).not.toEqual([]);
    expect(sources.filter(({ path, isEmbedded }) => isEmbedded === isShipped(path))).toEqual([]);
  },
);
