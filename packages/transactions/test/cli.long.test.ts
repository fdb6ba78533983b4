import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { createTransactions, logDecisions } from "../src/index.ts";

const BIN = join(import.meta.dirname, "../bin/quorate-transactions.js");
const MODULE = join(import.meta.dirname, "branches-in-file.ts");
const BRANCH = "quorate/shop/o1/stock";
const HOSTILE = "quorate/shop/o2\u001B[31m\u009B/stock";
const CONTROL = /[^\P{Cc}\n]/u;

describe("the command quorate-transactions", () => {
  let directory: string;

  const write = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text);
    return join(directory, name);
  };

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "transactions-"));
    write("branches", `${BRANCH}\n${HOSTILE}\n`);
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const run = (...args: readonly string[]) =>
    new Promise<{ code: unknown; stdout: string; stderr: string }>((resolve) => {
      const env = { ...process.env, STATE: directory };
      execFile(process.execPath, [BIN, ...args], { env }, (error, stdout, stderr) =>
        resolve({ code: error?.code ?? 0, stdout, stderr }),
      );
    });

  it("lists the branches in doubt, and escapes control characters", async () => {
    const { code, stdout } = await run("list", MODULE);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^stock prepared o1 12 s ago.*\n {2}stock quorate\/shop\/o1\/stock\n/);
    expect(stdout).toContain(String.raw`o2\u001b[31m\u009b`);
    const json = (await run("list", "--json", MODULE)).stdout;
    expect(json).not.toMatch(CONTROL);
    expect(JSON.parse(json)).toMatchObject([{ id: "o1" }, { branch: HOSTILE }]);
    expect((await run("outcome", MODULE, "o1")).stdout).toBe("rejected\n");
  });

  it("forces a branch only if it is in doubt", async () => {
    expect(await run("force", MODULE, "stock", BRANCH, "commit")).toMatchObject({ code: 0 });
    expect(readFileSync(join(directory, "branches"), "utf8")).toBe(HOSTILE);
    expect(await run("force", MODULE, "stock", BRANCH, "commit")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining(`has no branch ${BRANCH} in doubt`),
    });
  });

  it("exits with 1 if a participant fails, and forces a branch with --no-check", async () => {
    write("branches", `down\n${BRANCH}`);
    expect(await run("force", MODULE, "stock", BRANCH, "abort")).toMatchObject({
      code: 1,
      stderr: expect.stringContaining(
        String.raw`stock: down\u001b[2J\u000aforged line; add --no-check`,
      ),
    });
    await run("force", "--no-check", MODULE, "stock", BRANCH, "abort");
    expect(readFileSync(join(directory, "branches"), "utf8")).toBe("down");
  });

  it("lists an interrupted saga, and resolves it", async () => {
    const decisions = logDecisions(join(directory, "decisions"));
    const tx = createTransactions({ name: "shop", decisions, participants: {} });
    const interrupt = new AbortController();
    const hotel = { run: async () => interrupt.abort(), undo: async () => {} };
    const trip = tx.saga("old-trip", (steps) => steps.step("hotel", hotel).step("car", hotel));
    await trip.run("t1", {}, { signal: interrupt.signal }).catch(() => {});
    await tx.stop();
    await decisions.close();

    expect((await run("sagas", MODULE)).stdout).toContain("\n  old-trip t1\n");
    expect((await run("resolve", MODULE, "old-trip", "t1", "abandon")).stdout).toBe("abandoned\n");
    expect((await run("sagas", "--json", MODULE)).stdout).toBe("[]\n");
  });

  it("loads a TypeScript module", async () => {
    const module = write(
      "module.ts",
      "export const tx = { inDoubt() {}, force() {}, outcome: async (id: string) => id };",
    );
    expect((await run("outcome", module, "o1")).stdout).toBe("o1\n");
  });

  it("prints the chosen parts of the schema", async () => {
    const { stdout } = await run("schema", "--parts", "decisions,outbox", "--grant", "app");
    expect(stdout).toMatch(/ on quorate_decisions, quorate_outbox to "app";\n$/);
  });

  it("exits with 2 and explains what is wrong with its arguments", async () => {
    const results = await Promise.all([
      run("list", write("empty.mjs", "")),
      run("list", write("throws.mjs", "throw undefined")),
      run("force", MODULE, "stock", BRANCH, "may\u001Bbe"),
    ]);
    expect(results).toMatchObject(
      ["exactly one result of createTransactions()", "cannot load", String.raw`may\u001bbe`].map(
        (text) => ({ code: 2, stderr: expect.stringContaining(text) }),
      ),
    );
  });
});
