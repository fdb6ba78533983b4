/** `quorate init` runs this in a clone, on the copy of the build that it packs for the project. */
import { completePackage } from "./complete-package.ts";

for (const copy of process.argv.slice(2)) completePackage(copy);
