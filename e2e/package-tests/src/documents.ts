import { readdirSync } from "node:fs";
import { join } from "node:path";
import { publicPackages, ROOT } from "./workspace.ts";

/** Every document of the repository: beside the code, and under `docs/`. */
export function documents(): readonly string[] {
  const besideTheCode = [ROOT, ...publicPackages().map(({ folder }) => folder)].flatMap((folder) =>
    readdirSync(folder).map((name) => join(folder, name)),
  );
  const guides = readdirSync(join(ROOT, "docs"), { recursive: true, encoding: "utf8" })
    .filter((path) => !path.includes("node_modules"))
    .map((path) => join(ROOT, "docs", path));
  return [...besideTheCode, ...guides].filter((path) => path.endsWith(".md"));
}
