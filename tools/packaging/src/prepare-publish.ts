/**
 * Runs before publishing. Adds the repository fields to each manifest, and rewrites each README for
 * the registry. These changes are published but not committed.
 */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { registryFields, registryPage } from "./registry-page.ts";

const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: path } = process.env;
if (!server || !path) {
  throw new Error(
    "GITHUB_SERVER_URL and GITHUB_REPOSITORY must name the repository, as in a workflow",
  );
}
const repository = { url: `${server}/${path}`, branch: "main" };
const names = readdirSync("packages");
for (const name of names) {
  const manifest = `packages/${name}/package.json`;
  const fields = JSON.parse(readFileSync(manifest, "utf8")) as object;
  const complete = { ...fields, ...registryFields(name, repository) };
  writeFileSync(manifest, `${JSON.stringify(complete, null, 2)}\n`);
  const readme = `packages/${name}/README.md`;
  writeFileSync(readme, registryPage(readFileSync(readme, "utf8"), name, names, repository));
}
