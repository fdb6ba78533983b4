import { describe, expect, it } from "vitest";
import { affectedFiles } from "../src/previous-release/affected-files.ts";
import { discrepancies } from "../src/previous-release/discrepancies.ts";

const CHANGES = [
  { file: "a.test.ts", tests: ["sums"], reason: "The sum was wrong." },
  { file: "b.test.ts", reason: "It imports a private module." },
];
const check = (file, failedTests, isBroken = false) =>
  discrepancies([{ file, failedTests, isBroken }], CHANGES);

describe("a run of the previous release's tests", () => {
  it("passes if exactly the listed tests of its files fail", () => {
    expect([...check("a.test.ts", ["sums"]), ...check("b.test.ts", [], true)]).toEqual([]);
  });

  it("fails for any other test, even in a listed file or with a listed title", () => {
    expect(check("a.test.ts", ["sums", "sorts"])).toEqual(["Fails: a.test.ts > sorts"]);
    expect(check("c.test.ts", ["sums"])).toEqual(["Fails: c.test.ts > sums"]);
  });

  it("fails for an unlisted file that cannot be loaded", () => {
    expect(check("c.test.ts", [], true)).toEqual(["Fails: c.test.ts > (the whole file)"]);
  });

  it("fails for a listed test that passes", () => {
    expect(check("a.test.ts", [])).toEqual(["Listed, but does not fail: a.test.ts > sums"]);
  });
});

describe("a test of the previous release runs only if it uses a changed file", () => {
  const texts = new Map([
    ["packages/a/test/one.test.ts", 'import "./setup.ts"'],
    ["packages/a/test/setup.ts", 'import "@quorate/test-kit/nodes"; fork("programs/child.js")'],
    ["packages/b/test/two.test.ts", 'import "./setup.ts"; import "@quorate/test-kit/nodes-2"'],
    ["tools/test-kit/src/nodes.ts", 'import "./disk.ts"'],
    ["tools/test-kit/src/disk.ts", 'import "./nodes.ts"'],
  ]);
  const importPaths = new Map([["tools/test-kit/src/nodes.ts", "@quorate/test-kit/nodes"]]);

  it.each([
    "packages/a/test/one.test.ts",
    "packages/a/test/setup.ts",
    "packages/a/test/programs/child.js",
    "tools/test-kit/src/disk.ts",
  ])("%s", (changed) => {
    const affected = [...affectedFiles(texts, [changed], importPaths)];
    expect(affected.filter((path) => path.endsWith(".test.ts"))).toEqual([
      "packages/a/test/one.test.ts",
    ]);
  });
});
