/** Gives the all-in-one package the version of the others. changesets skips a workspace's root. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { manifestOf, ROOT } from "./workspace.ts";

const { version } = manifestOf(join(ROOT, "packages/runtime"));
const json = JSON.stringify({ ...manifestOf(ROOT), version }, null, 2);
writeFileSync(join(ROOT, "package.json"), `${json}\n`);
