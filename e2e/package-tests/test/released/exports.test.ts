import { beforeAll, describe, expect, it } from "vitest";
import { publicSurface } from "../../src/public-surface.ts";
import { ROOT } from "../../src/workspace.ts";
import { linesOf, listNames, missing } from "./releases.ts";

describe("what programs import from a release's packages", () => {
  const packages = [...listNames()].filter((name) => name !== "commands" && name !== "routes");
  let today: ReturnType<typeof publicSurface>;

  beforeAll(() => {
    today = publicSurface(ROOT);
  });

  it("is there: each sub-path, name, member, count of arguments and optional option", () => {
    expect(packages).toContain("raft");
    expect(packages.flatMap((name) => missing(name, today.get(name)))).toEqual([]);
  });

  it("needs no option that it did not have then", () => {
    const required = packages.flatMap((name) => {
      const now = new Set(today.get(name));
      return linesOf(name).flatMap(({ lines }) => {
        const then = new Set(lines);
        return [...now].filter((line) => {
          const [, options] = /^(.* \w*Options)\.[^?]+$/.exec(line) ?? [];
          return options && then.has(options) && !then.has(line) && !now.has(`${line}?`);
        });
      });
    });
    expect(required).toEqual([]);
  });
});
