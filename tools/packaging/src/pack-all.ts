/** The last step of `pnpm pack:all`. */
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { pack } from "./pack.ts";
import { ROOT } from "./workspace.ts";

const { values } = parseArgs({ options: { out: { type: "string", default: "quorate.tgz" } } });
const tarball = resolve(ROOT, values.out);
pack(ROOT, tarball);
process.stdout.write(`${tarball}\n`);
