import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { UsageError } from "@quorate/command-line";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { parseCommand } from "../src/arguments.ts";
import { benchFiles, packagesWithBenches } from "../src/bench-files.ts";

describe("parseCommand", () => {
  it("runs five times by default, and once with --quick", () => {
    expect(parseCommand(["wal"])).toHaveProperty("options", { runs: 5, quick: false });
    expect(parseCommand(["wal", "--quick"])).toHaveProperty("options", { runs: 1, quick: true });
    expect(parseCommand(["wal", "--runs", "9"])).toHaveProperty("options.runs", 9);
  });

  it("accepts --smoke with or without a package", () => {
    expect(parseCommand(["--smoke"])).toEqual({ kind: "smoke", package: undefined });
    expect(parseCommand(["--smoke", "wal"])).toEqual({ kind: "smoke", package: "wal" });
  });

  it("takes the package with or without its scope", () => {
    const command = parseCommand(["@quorate/raft", "--json", "--case", "commit"]);
    expect(command).toMatchObject({ package: "raft", json: true, options: { case: "commit" } });
  });

  it.each([
    [[]],
    [["wal", "raft"]],
    [["wal", "--runs", "0"]],
    [["wal", "--jsn"]],
    [["raft", "--against", "HEAD", "--runs", "1"]],
    [["raft", "--against", "HEAD", "--quick"]],
    [["raft", "--against", "HEAD", "--planted-loss", "5%"]],
    [["raft", "--planted-loss", "5"]],
    [["--smoke", "--case", "append"]],
  ])("rejects %j with a usage error", (args) => {
    expect(() => parseCommand(args)).toThrow(UsageError);
  });
});

describe("bench files", () => {
  const files = [
    "packages/wal/bench/append.bench.ts",
    "packages/wal/bench/recover.bench.ts",
    "e2e/benchmarks/src/wal/cluster.bench.ts",
    "e2e/benchmarks/src/raft/commit.bench.ts",
    "packages/wal/bench/load.ts",
    "packages/kv/bench/load.ts",
  ];
  let root: string;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-bench-test-"));
    for (const file of files) {
      mkdirSync(dirname(join(root, file)), { recursive: true });
      writeFileSync(join(root, file), "");
    }
  });

  afterEach(() => rmSync(root, { recursive: true }));

  it("are the *.bench.ts files of a package and of its directory in the shared suite", () => {
    expect(benchFiles(root, "wal")).toEqual(files.slice(0, 3).map((file) => join(root, file)));
    expect(benchFiles(root, "kv")).toEqual([]);
    expect(benchFiles(root, "nothing")).toEqual([]);
  });

  it("determine which packages are listed", () => {
    expect(packagesWithBenches(root)).toEqual(["raft", "wal"]);
  });
});
