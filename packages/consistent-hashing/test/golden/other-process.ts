/** Adds the command-line arguments to a ring in order, and prints the ring's digest. */
import { createRing } from "../../src/index.ts";
import { digest } from "./sets.ts";

const ring = createRing();
for (const name of process.argv.slice(2)) ring.add(name);
console.log(digest(ring));
