import { join } from "node:path";
import { expect, it } from "vitest";
import { SupervisedProcess } from "../src/supervisor/supervised-process.ts";

it("a process that reports its modules exits cleanly when it is stopped while it loads", async () => {
  const program = join(import.meta.dirname, "importing-program.js");
  const child = new SupervisedProcess({ id: "loading", program, nodeFlags: [] });
  child.observe({ onModule: () => {} });
  await child.start();
  await child.stop();
  expect(child.downReason).toBe("its process ended with exit code 0");
});
