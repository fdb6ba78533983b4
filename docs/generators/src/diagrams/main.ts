/** Redraws the pictures of `docs/how-it-works`: `pnpm docs:diagrams`. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DIAGRAM_DIRECTORY, DIAGRAMS } from "./diagrams.ts";

mkdirSync(DIAGRAM_DIRECTORY, { recursive: true });
for (const [file, draw] of Object.entries(DIAGRAMS)) {
  writeFileSync(join(DIAGRAM_DIRECTORY, file), await draw());
}
