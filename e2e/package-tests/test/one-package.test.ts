import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { publicPackages, ROOT } from "@quorate/packaging/workspace";

const one = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
const packages = publicPackages().map(({ manifest }) => manifest);

/** Returns the version range of each third-party dependency that the packages list in `field`. */
function declared(field) {
  const all = packages.flatMap((manifest) => Object.entries(manifest[field] ?? {}));
  const others = all.filter(([name]) => !name.startsWith("@quorate/"));
  for (const [name, range] of others) {
    const ranges = new Set(others.filter((other) => other[0] === name).map((other) => other[1]));
    expect([...ranges], `all packages want the same ${name}`).toEqual([range]);
  }
  return Object.fromEntries(others);
}

describe("the package that holds all of them", () => {
  it("depends on what they depend on", () => {
    expect(one.dependencies).toEqual(declared("dependencies"));
  });

  it("leaves to users what they leave to them", () => {
    const peers = declared("peerDependencies");
    for (const name of Object.keys(one.dependencies)) delete peers[name];
    expect(one.peerDependencies).toEqual(peers);
    const optional = Object.entries(one.peerDependenciesMeta).filter(([, meta]) => meta.optional);
    expect(optional.map(([name]) => name).toSorted()).toEqual(Object.keys(peers).toSorted());
  });

  it("accepts any version of an optional peer, so that an unused one cannot block npm", () => {
    expect(new Set(Object.values(declared("peerDependencies")))).toEqual(new Set(["*"]));
  });

  it("has their version", () => {
    expect(new Set(packages.map(({ version }) => version))).toEqual(new Set([one.version]));
  });

  it("has their commands", () => {
    const commands = packages.flatMap(({ bin }) => Object.keys(bin ?? {}));
    expect(Object.keys(one.bin).toSorted()).toEqual([...new Set(commands)].toSorted());
  });

  it("needs nothing for its build that npm cannot read", () => {
    const ranges = Object.values({ ...one.dependencies, ...one.devDependencies });
    expect(ranges.filter((range) => /^(catalog|workspace):/.test(range))).toEqual([]);
  });
});
