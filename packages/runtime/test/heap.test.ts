import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const FROM_SOURCE = ["--conditions=@quorate/source"];

/** Returns the flags that a process with this many live objects has passed to V8, in order. */
async function flagsSet(objects, ...flags) {
  const program = `
    import { syncBuiltinESMExports } from "node:module";
    import v8 from "node:v8";
    import { leaveRoomForBuffers } from "@quorate/runtime/heap";
    const { setFlagsFromString } = v8;
    v8.setFlagsFromString = (flag) => {
      console.log(flag);
      setFlagsFromString(flag);
    };
    syncBuiltinESMExports();
    leaveRoomForBuffers();
    globalThis.alive = Array.from({ length: ${objects} }, (_, at) => ({ at }));
    for (let times = 0; times < 4; times++) {
      await new Promise(setImmediate);
      gc();
    }`;
  const { stdout, stderr } = await promisify(execFile)(
    process.execPath,
    [
      ...FROM_SOURCE,
      "--no-warnings",
      "--expose-gc",
      "--input-type=module",
      ...flags,
      "-e",
      program,
    ],
    { cwd: import.meta.dirname },
  );
  expect(stderr, "V8 reports unknown flags here").toBe("");
  return stdout.match(/\S+/g) ?? [];
}

it("a small heap may grow by more than V8's maximum factor, and a large one may double", async () => {
  const flags = await flagsSet(2_000_000);
  expect(flags[0]).toMatch(/^--heap-growing-percent=[456]00$/);
  expect(flags.at(-1)).toBe("--heap-growing-percent=100");
});

it("does not override a flag that Node.js was started with", async () => {
  expect(await flagsSet(0, "--heap-growing-percent=50")).toEqual([]);
});
