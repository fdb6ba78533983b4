/**
 * Runs before publishing. Adds the manual and the repository fields to each package, and rewrites
 * its README for the registry. These changes are published but not committed.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { completePackage } from "./complete-package.ts";
import { registryFields, registryPage } from "./registry-page.ts";
import { publicPackages } from "./workspace.ts";

const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: path } = process.env;
if (!server || !path) {
  throw new Error(
    "GITHUB_SERVER_URL and GITHUB_REPOSITORY must name the repository, as in a workflow",
  );
}
const packages = publicPackages();
const names = packages.map(({ name }) => name);
for (const { name, folder, manifest } of packages) {
  // A release that failed to publish has prepared it, which removes the scripts.
  if (!("scripts" in manifest)) continue;
  const repository = { url: `${server}/${path}`, tag: `${manifest.name}@${manifest.version}` };
  const readme = join(folder, "README.md");
  const page = registryPage(readFileSync(readme, "utf8"), name, names, repository);
  completePackage(folder, registryFields(name, repository));
  writeFileSync(readme, page);
}
