import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { registryFields, registryPage } from "../src/registry-page.ts";

const PACKAGES = join(import.meta.dirname, "../../../packages");
const NAMES = readdirSync(PACKAGES);
const REPOSITORY = { url: "https://example.com/someone/quorate", tag: "@quorate/raft@1.2.3" };

describe("a package's page on the registry", () => {
  it("installs and imports the package, and what its example needs, as they are published", () => {
    const readme = [
      "# @quorate/raft\n\n## Install\n\n```sh\nnpx pnpm pack:one raft\nnpm install ./vendor/*.tgz\nnpm install zod\n```\n\nUntil then: `quorate/raft`.\n",
      '## Example\n\n```js\nimport { a } from "quorate/raft";\nimport { b } from "quorate/transport/tcp";',
      'const protocol = "quorate/counter";\n```\n\nSee [kv](../kv/README.md#limits), [more](#example).\n',
    ].join("\n");
    expect(registryPage(readme, "raft", NAMES, REPOSITORY)).toBe(
      [
        "# @quorate/raft\n\n## Install\n\n```sh\nnpm install @quorate/raft @quorate/transport\nnpm install zod\n```\n",
        '## Example\n\n```js\nimport { a } from "@quorate/raft";\nimport { b } from "@quorate/transport/tcp";',
        'const protocol = "quorate/counter";\n```\n\nSee [kv](https://example.com/someone/quorate/blob/@quorate/raft@1.2.3/packages/kv/README.md#limits), [more](#example).\n',
      ].join("\n"),
    );
  });

  it.each(NAMES)("%s: has no link that leads nowhere, and nothing to install from git", (name) => {
    const readme = readFileSync(join(PACKAGES, name, "README.md"), "utf8");
    const page = registryPage(readme, name, NAMES, REPOSITORY);
    expect(page.replaceAll(/```[^]*?```/g, "")).not.toMatch(/\]\((?!https?:|#)/);
    expect(page).not.toMatch(/!\[[^\]]*\]\([^)]*\/blob\//);
    expect(page).not.toContain("git+");
    expect(page).toContain(`npm install @quorate/${name}`);
  });

  it("names the repository as npm wants it for provenance, and the package's folder in it", () => {
    expect(registryFields("wal", REPOSITORY).repository).toEqual({
      type: "git",
      url: "git+https://example.com/someone/quorate.git",
      directory: "packages/wal",
    });
  });

  it.each(NAMES)("%s: has a description and keywords to be found by", (name) => {
    const manifest = JSON.parse(readFileSync(join(PACKAGES, name, "package.json"), "utf8"));
    expect(manifest.description).toMatch(/^.{20,200}$/);
    expect(manifest.keywords.length).toBeGreaterThan(3);
  });
});
