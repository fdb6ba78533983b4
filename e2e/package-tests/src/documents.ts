import { readdirSync } from "node:fs";
import { join } from "node:path";
import { publicPackages, ROOT } from "@quorate/packaging/workspace";

/** The Markdown documents at the root, in the packages and under `docs/`, except generated files. */
export function documents(): readonly string[] {
  const besideTheCode = [ROOT, ...publicPackages().map(({ folder }) => folder)].flatMap((folder) =>
    readdirSync(folder).map((name) => join(folder, name)),
  );
  const guides = readdirSync(join(ROOT, "docs"), { recursive: true, encoding: "utf8" })
    .filter((path) => !/(^|[\\/])(node_modules|public|\.vitepress)[\\/]/.test(path))
    .map((path) => join(ROOT, "docs", path));
  return [...besideTheCode, ...guides].filter((path) => path.endsWith(".md"));
}
