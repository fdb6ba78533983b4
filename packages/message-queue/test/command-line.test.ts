/** @module-tag long */
import { startServer } from "@quorate/servers";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { printable } from "../src/commands/lines.ts";

const COMMAND = join(import.meta.dirname, "../bin/quorate-queue.js");

it("keeps the lines of a file from Windows through kill -9, and names what is wrong", async () => {
  const server = await startServer("queue", (_, port) => ({
    command: [process.execPath, COMMAND, "serve", "--port", "0", "--nodes", `n1=127.0.0.1:${port}`],
    ready: { says: "clients connect" },
  }));
  onTestFinished(() => server.stop());
  const run = (args, input = "") =>
    spawnSync(
      process.execPath,
      [COMMAND, "--nodes", `n1=127.0.0.1:${server.port}`, ...args.split(" ")],
      { input, encoding: "utf8" },
    );
  expect(run("produce t")).toMatchObject({
    status: 2,
    stderr: 'quorate-queue: there is no topic "t"\n',
  });
  run("topics create t");
  expect(run("produce t --key-separator :", "\ufeffa:Süß\r\n\r\nb:1:2").stdout).toBe("2 stored\n");
  expect(run("produce t", Buffer.from("\ufeffa", "utf16le")).stderr).toContain("UTF-16");
  expect(run("produce t", `\n${"x".repeat(1_100_000)}`).stderr).toContain(
    'line 2: "t" takes messages of',
  );
  await server.process.kill();
  await server.process.start();
  expect(run("consume t").stdout).toBe("Süß\n1:2\n");
  expect(JSON.parse(run("consume t --json").stdout.split("\n")[0])).toMatchObject({
    key: "a",
    offset: 0,
  });
  expect(JSON.parse(run("topics --json").stdout)).toEqual([
    { name: "t", partitions: 1, offsets: 2 },
  ]);
});

it("shows a terminal no control characters", () => {
  expect(printable("a\x1b[2J\x9b\tb")).toBe("a\\u001b[2J\\u009b\tb");
});
