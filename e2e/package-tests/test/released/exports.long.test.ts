import { basename } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { publicSurface } from "@quorate/documents/public-surface";
import { publicPackages, ROOT } from "@quorate/packaging/workspace";
import { linesOf, listNames, missing } from "./releases.ts";

describe("the exports of earlier releases", () => {
  const packages = [...listNames()].filter((name) => name !== "commands" && name !== "routes");
  let today: ReturnType<typeof publicSurface>;

  beforeAll(() => {
    today = publicSurface(ROOT);
  });

  it("are recorded for every published package", () => {
    const published = publicPackages().map(({ folder }) => basename(folder));
    expect(packages.toSorted()).toEqual(published.toSorted());
  });

  it("still exist: every subpath, name, member, argument count and optional option", () => {
    expect(packages.flatMap((name) => missing(name, today.get(name)))).toEqual([]);
  });

  it("have no new required option", () => {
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
