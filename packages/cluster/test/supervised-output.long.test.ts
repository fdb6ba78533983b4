import { join } from "node:path";
import { fork } from "node:child_process";
import { once } from "node:events";
import { afterEach, describe, expect, it, vi } from "vitest";
import { isSupervised } from "../src/supervisor/supervised-program.ts";
import { type ProcessOptions, SupervisedProcess } from "../src/supervisor/supervised-process.ts";

const WORKER = join(import.meta.dirname, "worker.js");
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

function supervise(options: Partial<ProcessOptions> = {}): SupervisedProcess {
  return new SupervisedProcess({ id: "w1", program: WORKER, nodeFlags: [], ...options });
}

describe("a supervised process", () => {
  it("has its stdout and stderr printed on the supervisor's stderr while it runs", async () => {
    let printed = "";
    vi.spyOn(process.stderr, "write").mockImplementation((text) => !!(printed += String(text)));
    await using worker = supervise();
    await worker.start();
    await worker.request("log");
    await vi.waitFor(() =>
      expect(printed.split("\n").toSorted()).toEqual(["", "[w1] to stderr", "[w1] to stdout"]),
    );
    await worker.stop();
    expect(worker.downReason).toBe("its process ended with exit code 0");
  });

  it("shows the stack of an unexpected error, and reports an expected one only once", async () => {
    const lines: string[] = [];
    const onOutput = (line: string): void => void lines.push(line);
    const misconfigured = supervise({ args: ["w1", "misconfigured"], onOutput });
    await expect(misconfigured.start()).rejects.toThrow("w1 could not start: bad port");
    expect(lines).toEqual([]);
    await expect(supervise({ args: ["w1", "broken"], onOutput }).start()).rejects.toThrow("soup");
    expect(lines).toContainEqual(expect.stringMatching(/^\s+at /));
  });

  it("reports its exit code, and does not present an earlier log line as the cause", async () => {
    await expect(supervise({ args: ["w1", "exits"], onOutput: () => {} }).start()).rejects.toThrow(
      "exit code 7; its last line on stderr was: an earlier warning",
    );
  });

  it("reports the error that kept its module from loading", async () => {
    const nodeFlags = ["--import", "data:text/javascript,throw new Error('no DB_URL')"];
    await expect(supervise({ nodeFlags, onOutput: () => {} }).start()).rejects.toThrow(
      "exit code 1: Error: no DB_URL",
    );
  });

  it("knows that it is supervised, even if its supervisor runs under node --watch", async () => {
    vi.stubEnv("WATCH_REPORT_DEPENDENCIES", "1");
    await using worker = supervise();
    await worker.start();
    expect(await worker.request("supervised")).toBe(true);
    expect(isSupervised()).toBe(false);
  });
});

it("a program with an IPC channel but no supervisor stops on Ctrl-C", async () => {
  const child = fork(WORKER, { execArgv: [] });
  await new Promise((resolve) =>
    child.on("message", (message) => message === "ready" && resolve(0)),
  );
  child.send("a message from a tool such as node --watch or pm2");
  child.kill("SIGINT");
  expect(await once(child, "exit")).toEqual([0, null]);
});

it("invalid process options are rejected by name", () => {
  expect(() => supervise({ args: "a b" as never })).toThrow("args must be");
  expect(() => new SupervisedProcess("worker.js" as never)).toThrow("takes an options object");
});
