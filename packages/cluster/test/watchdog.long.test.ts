import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";

const PROGRAM = fileURLToPath(new URL("blocking-program.js", import.meta.url));
const IN_CONTAINER = ["unshare", "--pid", "--fork", "--kill-child"];
const hasNamespaces = spawnSync("unshare", [...IN_CONTAINER.slice(1), "true"]).status === 0;

async function run(how: string, prefix: readonly string[] = []) {
  const [command, ...args] = [...prefix, process.execPath];
  const child = spawn(command, [...args, PROGRAM, how], {
    timeout: 50_000,
    killSignal: "SIGKILL",
  });
  let output = "";
  child.stdout.on("data", (text) => ((output += text), child.stdin.end()));
  const [code, signal] = (await once(child, "close")) as [number | null, string | null];
  const lines = output.split("\n").filter(Boolean);
  return { end: signal ?? code, log: lines.map((line) => JSON.parse(line) as unknown) };
}

describe("the watchdog", { timeout: 60_000 }, () => {
  const msg = expect.stringMatching(/^exiting: the event loop has been blocked .*\(at spin /);

  it("kills a blocked process, with one line that names the place", async () => {
    expect(await run("spins")).toMatchObject({ end: "SIGKILL", log: [{ process: "w1", msg }] });
  });

  it("ends the first process of a container", async ({ skip }) => {
    skip(!hasNamespaces, "PID namespaces need Linux and root");
    expect(await run("spins", IN_CONTAINER)).toMatchObject({ end: 137, log: [{ msg }] });
  });

  it.concurrent.each([
    "warns",
    "loads a snapshot",
    "has responded, in a callback",
    "has responded, in a promise",
  ])("spares a process in a native call, with a warning, if it %s", async (how) => {
    expect(await run(how)).toMatchObject({ end: 0, log: [{ level: "warn" }] });
  });

  it.concurrent.each([
    "has loaded a snapshot",
    "handles a request",
    "streams a response",
    "handles a request in a callback",
    "handles a request in a native call",
    "handles a request in endless promises",
  ])("kills a blocked process that %s", async (how) => {
    expect(await run(how)).toMatchObject({ end: "SIGKILL", log: [{ level: "error" }] });
  });

  it.each(["ends", "sleeps", "debugged"])("neither kills nor keeps alive: %s", async (how) => {
    expect(await run(how)).toEqual({ end: 0, log: [] });
  });
});
