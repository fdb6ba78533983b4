/** @module-tag long */
import { execFile } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeEach, describe, expect, it } from "vitest";

const BIN = join(import.meta.dirname, "../bin/quorate-transactions.js");
const MODULE = join(import.meta.dirname, "promises-in-file.ts");
const FROM_SOURCE = ["--conditions=@quorate/source", "--import", "@oxc-node/core/register"];
const WAITS = "quorate/shop/o1/stock";

describe("the command quorate-transactions", () => {
  const folder = mkdtempSync(join(tmpdir(), "transactions-"));
  const PROMISES = join(folder, "promises");

  beforeEach(() => writeFileSync(PROMISES, `${WAITS}\nquorate/shop/o2\u001B[31m/stock\n`));
  afterAll(() => rmSync(folder, { recursive: true }));

  const run = (...args: readonly string[]) =>
    new Promise<{ code: unknown; out: string; said: string }>((resolve) => {
      const env = { ...process.env, PROMISES };
      execFile(process.execPath, [...FROM_SOURCE, BIN, ...args], { env }, (error, out, said) =>
        resolve({ code: error?.code ?? 0, out, said }),
      );
    });

  it("says what waits, for what, and sends nothing to the terminal but text", async () => {
    const { code, out } = await run("list", MODULE);
    expect(code).toBe(0);
    expect(out).toContain(
      "stock has promised to commit o1 for 12 s, and waits for a decision, and is rolled back after 30 s\n" +
        `  stock ${WAITS}\n`,
    );
    expect(out).toContain("o2\uFFFD[31m");
    expect(JSON.parse((await run("list", "--json", MODULE)).out)[0]).toMatchObject({ id: "o1" });
    expect((await run("outcome", MODULE, "o1")).out).toBe("rejected\n");
  });

  it("ends one promise, and none that is not there", async () => {
    expect((await run("force", MODULE, "stock", WAITS, "commit")).out).toContain("told to commit");
    expect(readFileSync(PROMISES, "utf8")).not.toContain("o1");
    const { code, said } = await run("force", MODULE, "stock", WAITS, "commit");
    expect([code, said]).toEqual([2, expect.stringContaining("has promised nothing by the name")]);
  });

  it("says what is wrong with its arguments", async () => {
    expect((await run("list", join(import.meta.dirname, "memory-decisions.ts"))).said).toMatch(
      /exports nothing that createTransactions has made/,
    );
    expect(await run("force", MODULE, "stock", WAITS, "maybe")).toMatchObject({ code: 2 });
  });
});
