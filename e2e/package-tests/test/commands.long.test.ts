import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { ROOT } from "@quorate/packaging/workspace";
import { freePort } from "@quorate/servers";
import { afterAll, describe, expect, it } from "vitest";

/** Clears the screen, and reverses the text that follows. */
const HOSTILE = "a\u001B[2J\u009B\u202Eb";
const ESCAPED = String.raw`a\u001b[2J\u009b\u202eb`;
const UNSAFE = /[^\P{Cc}\n]|\p{Bidi_Control}/u;

const directory = mkdtempSync(join(tmpdir(), "quorate-commands-"));
const path = join(directory, HOSTILE);
mkdirSync(join(path, "not-empty"), { recursive: true });
afterAll(() => rmSync(directory, { recursive: true }));

const missing = join(path, "missing.js");
const tls = ["--ca", missing, "--cert", missing, "--key", missing];
const nodes = ["--nodes", `127.0.0.1:${await freePort()}`];

/** Each command, its package, and arguments with which it fails on `path`. */
const COMMANDS = [
  ["quorate", "reference-cluster", ["init", path]],
  ["quorate-keeper", "keeper", ["backup", "out", "--data", path]],
  ["quorate-mapreduce", "mapreduce", ["run", missing, "--output", "out"]],
  ["quorate-queue", "message-queue", ["topics", "list", ...nodes, ...tls]],
  ["quorate-replicate", "raft", ["get", "--backup", missing]],
  ["quorate-transactions", "transactions", ["list", missing]],
] as const;

describe.each(COMMANDS)("%s", (name, owner, failing) => {
  async function run(args: readonly string[], env = {}, closed?: "stdout" | "stderr") {
    const script = join(ROOT, "packages", owner, "bin", `${name}.js`);
    const child = spawn(process.execPath, [script, ...args], {
      cwd: directory,
      env: { ...process.env, NO_COLOR: undefined, ...env },
    });
    if (closed) child[closed].destroy();
    const read = (stream: "stdout" | "stderr") => (stream === closed ? "" : text(child[stream]));
    const [stdout, stderr, [code]] = await Promise.all([
      read("stdout"),
      read("stderr"),
      once(child, "exit"),
    ]);
    return { code, stdout, stderr };
  }

  it("exits with 2 for an unknown flag, which it prints escaped", async () => {
    const { code, stdout, stderr } = await run([`--${HOSTILE}`]);
    expect([code, stdout]).toEqual([2, ""]);
    expect(stderr).toContain(ESCAPED);
    expect(stderr).not.toMatch(UNSAFE);
  });

  it("prints a failure after its name, escaped, and to a pipe without colors", async () => {
    const { code, stdout, stderr } = await run(failing);
    expect([code, stdout]).toEqual([2, ""]);
    expect(stderr).toMatch(new RegExp(`^${name}: `));
    expect(stderr).toContain(ESCAPED);
    expect(stderr).not.toMatch(UNSAFE);
  });

  it("keeps its exit code if the reader of its errors has left", async () => {
    expect((await run(failing, {}, "stderr")).code).toBe(2);
  });

  it("succeeds silently if the reader of its output has left", async () => {
    expect(await run(["--help"], {}, "stdout")).toMatchObject({ code: 0, stderr: "" });
  });

  it("uses colors with FORCE_COLOR, unless NO_COLOR is set", async () => {
    const forced = await run(failing, { FORCE_COLOR: "1" });
    expect(forced.stderr).toContain(`\u001B[31m${name}:`);
    const both = await run(failing, { FORCE_COLOR: "1", NO_COLOR: "1" });
    expect(both.stderr).not.toMatch(UNSAFE);
  });
});
