import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { tableOf } from "./parquet-files.ts";

// npm puts the writer's own version at the top of node_modules if the project lists no other.
it("reads with the version of hyparquet that hyparquet-writer installs", async () => {
  const row = { name: "Ann", score: 1.5 };
  const directory = tableOf({ "a.parquet": row });
  const writer = pathToFileURL(createRequire(import.meta.url).resolve("hyparquet-writer"));
  const hooks = pathToFileURL(join(directory, "hooks.mjs"));
  writeFileSync(
    hooks,
    `export const resolve = (name, context, next) =>
      next(name, name.startsWith("hyparquet") ? { parentURL: "${writer.href}" } : context);`,
  );
  const program = `import { register } from "node:module";
    register("${hooks.href}");
    const { readParquet } = await import("@quorate/records/parquet");
    for await (const row of readParquet(process.argv[1])) console.log(JSON.stringify(row));`;
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--input-type=module", "--eval", program, join(directory, "a.parquet")],
    { cwd: fileURLToPath(new URL(".", import.meta.url)) },
  );
  expect(JSON.parse(stdout)).toEqual(row);
});
