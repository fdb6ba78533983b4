import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { ALGORITHMS } from "../src/consensus/model/run.ts";
import { bundlePlayground } from "../src/site/bundle.ts";
import { embedPlaygrounds } from "../src/site/embed.ts";

describe("a playground's bundle", () => {
  it.each([
    ["consensus", "/packages/raft/src/core/raft-core.ts"],
    ["hashing", "/packages/consistent-hashing/src/core/ring.ts"],
    ["balancing", "/packages/load-balancer/src/core/balancer-core.ts"],
  ])("for %s needs nothing from Node.js, and contains %s", async (name, core) => {
    const entry = new URL(`../src/${name}/${name}-playground.ts`, import.meta.url);
    const { sources } = await bundlePlayground(fileURLToPath(entry));
    expect(sources.filter((path) => path.replaceAll("\\", "/").endsWith(core))).toHaveLength(1);
  });
});

describe("a playground's comment in a page", () => {
  function embedded(type: string, content: string): string {
    const token = { type, content };
    embedPlaygrounds({ core: { ruler: { push: (_, rule) => rule({ tokens: [token] }) } } });
    return token.content;
  }

  it("becomes the component, except in a code block", () => {
    const comment = "<!-- playground: paxos -->\n";
    expect(embedded("html_block", comment)).toBe('<Playground name="paxos" />\n');
    expect(embedded("fence", comment)).toBe(comment);
  });

  it("fails the build if its name is unknown", () => {
    expect(() => embedded("html_block", "<!-- playground: gossip -->")).toThrow('"gossip"');
  });
});

it.each(Object.entries(ALGORITHMS))(
  "the page of %s embeds each guided scenario once",
  (name, { scenarios: [, ...guided] }) => {
    const page = readFileSync(new URL(`../../how-it-works/${name}.md`, import.meta.url), "utf8");
    const ids = [...page.matchAll(/<!-- playground: \w+ (.+) -->/g)].flatMap(([, list = ""]) =>
      list.split(" "),
    );
    expect(ids.sort()).toEqual(guided.map(({ id }) => id).sort());
  },
);
