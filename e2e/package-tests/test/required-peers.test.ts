import { realpathSync } from "node:fs";
import { findPackageJSON } from "node:module";
import { dirname, join } from "node:path";
import { manifestOf, publicPackages } from "@quorate/packaging/workspace";
import { expect, it } from "vitest";

/**
 * Lists the required peers in a package's tree that neither their dependant nor a package above it
 * depends on. Yarn and `npm install --legacy-peer-deps` do not install those.
 */
function missingPeers(directory: string, provided: readonly string[], seen: Set<string>): string[] {
  const {
    name,
    dependencies = {},
    peerDependencies = {},
    peerDependenciesMeta,
  } = manifestOf(directory);
  const own = Object.keys(dependencies).filter((each) => !each.startsWith("@quorate/"));
  const available = [...provided, ...own];
  const missing = Object.keys(peerDependencies)
    .filter((peer) => !peerDependenciesMeta?.[peer]?.optional && !available.includes(peer))
    .map((peer) => `${name} needs ${peer}`);
  if (seen.has(directory)) return missing;
  seen.add(directory);
  const below = own.flatMap((each) => {
    const manifest = findPackageJSON(each, join(directory, "package.json"))!;
    return missingPeers(dirname(realpathSync(manifest)), available, seen);
  });
  return [...missing, ...below];
}

it("each package declares the required peers of everything that it installs", () => {
  const missing = publicPackages().flatMap(({ name, folder, manifest }) => {
    // The package's own peers are the user's to install.
    const provided = Object.keys(manifest.peerDependencies ?? {});
    return missingPeers(folder, provided, new Set()).map((line) => `${name}: ${line}`);
  });
  expect(missing).toEqual([]);
});
