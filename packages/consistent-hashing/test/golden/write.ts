/**
 * Adds missing entries to golden.json. It never changes an existing entry, because stored states
 * and keys placed by earlier versions depend on them. Run it with:
 *
 *   node --conditions=@quorate/source packages/consistent-hashing/test/golden/write.ts
 */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { answers, digest, goldenSets } from "./sets.ts";

const file = new URL("golden.json", import.meta.url);
const golden: Record<string, unknown> = existsSync(file)
  ? (JSON.parse(readFileSync(file, "utf8")) as Record<string, unknown>)
  : {};
for (const [name, locator] of Object.entries(goldenSets())) {
  golden[name] ??= { state: locator, answers: answers(locator), digest: digest(locator) };
}
writeFileSync(file, `${JSON.stringify(golden, null, 2)}\n`);
