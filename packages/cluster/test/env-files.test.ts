import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";

it("a child gets the file's current values only on request, and while the file exists", async () => {
  const directory = mkdtempSync(join(tmpdir(), "env-"));
  const file = join(directory, ".env");
  const { execArgv } = process;
  onTestFinished(() => {
    process.execArgv = execArgv;
    vi.unstubAllEnvs();
    rmSync(directory, { recursive: true });
  });
  const names = ["KEPT", "CHANGED", "REMOVED", "ASSIGNED"];
  writeFileSync(file, names.map((name) => `${name}=old`).join("\n"));
  for (const name of names) vi.stubEnv(name, name === "ASSIGNED" ? "own" : "old");
  process.execArgv = [`--env-file-if-exists=${file}`];
  vi.resetModules();
  const { inheritedEnvironment, rereadEnvFiles } = await import("../src/supervisor/env-files.ts");
  const values = () => names.map((name) => inheritedEnvironment(process.execArgv)[name]);

  writeFileSync(file, "KEPT=old\nCHANGED=new\nASSIGNED=new");
  expect(values()).toEqual(["old", "old", "old", "own"]);
  onTestFinished(rereadEnvFiles());
  expect(values()).toEqual(["old", "new", undefined, "own"]);
  rmSync(file);
  expect(values()).toEqual(["old", "old", "old", "own"]);
});
