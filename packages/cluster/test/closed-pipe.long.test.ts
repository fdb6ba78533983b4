import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, it, onTestFinished } from "vitest";

const PROGRAM = join(import.meta.dirname, "printing-program.js");

it.each(["work", "follow"])("`%s | head` finishes without an error", async (command) => {
  const child = spawn(process.execPath, [PROGRAM, command], { stdio: ["ignore", "pipe", "pipe"] });
  onTestFinished(() => void child.kill());
  child.stdout.once("data", () => child.stdout.destroy());
  const [errors, [code]] = await Promise.all([text(child.stderr), once(child, "exit")]);
  expect([errors, code]).toEqual(["finished\n", 0]);
});
