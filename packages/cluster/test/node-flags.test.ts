import { describe, expect, it } from "vitest";
import { inheritedNodeFlags } from "../src/supervisor/child-process.ts";

describe("the flags that a node's process inherits", () => {
  it("include module loading, so that children run from source when their parent does", () => {
    const flags = ["--conditions=@quorate/source", "--import", "./register.js", "-r", "./hook.js"];
    expect(inheritedNodeFlags(flags)).toEqual(flags);
  });

  it("include memory limits, diagnostics and flags that this package does not know", () => {
    const flags = [
      ..."--max-old-space-size=8192 --enable-source-maps --experimental-strip-types".split(" "),
      ..."--loader ./hooks.js --env-file .env --cpu-prof --a-future-flag its-value".split(" "),
    ];
    expect(inheritedNodeFlags(flags)).toEqual(flags);
  });

  it.each([
    "--eval=1",
    "-p 1",
    "-pe 1",
    "--input_type module",
    "--inspect-brk",
    "--inspect-port 9230",
    "--watch",
    "--watch-path src",
    "--test-reporter spec",
    "--experimental-test-coverage",
    "--cpu-prof-name one.cpuprofile",
  ])("exclude %s, but not the flags around it", (excluded) => {
    const flags = ["--import", "tsx", ...excluded.split(" "), "-C", "source"];
    expect(inheritedNodeFlags(flags)).toEqual(["--import", "tsx", "-C", "source"]);
  });

  it("exclude a program given on the command line, which each child would run again", () => {
    const flags = [
      "--import",
      "./register.js",
      "--input-type=module",
      "-e",
      "await startCluster({})",
    ];
    expect(inheritedNodeFlags(flags)).toEqual(["--import", "./register.js"]);
    expect(inheritedNodeFlags(["--print", "1", "--inspect=0", "--test"])).toEqual([]);
  });
});
