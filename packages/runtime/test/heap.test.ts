import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";

const FROM_SOURCE = ["--conditions=@quorate/source", "--import", "@oxc-node/core/register"];
const TRACED = ["--expose-gc", "--trace-gc-verbose", "--input-type=module"];

/** V8's heap growth factor after the last full collection, with this many live objects. */
async function growth(objects, ...flags) {
  const program = `
    import { leaveRoomForBuffers } from "@quorate/runtime/heap";
    leaveRoomForBuffers();
    globalThis.alive = Array.from({ length: ${objects} }, (_, at) => ({ at }));
    for (let times = 0; times < 4; times++) {
      await new Promise(setImmediate);
      gc();
    }`;
  const { stdout } = await promisify(execFile)(
    process.execPath,
    [...FROM_SOURCE, ...TRACED, ...flags, "-e", program],
    { cwd: import.meta.dirname },
  );
  return Number([...stdout.matchAll(/HeapController\] Limit: .*\(([\d.]+)\)/g)].at(-1)[1]);
}

it("a small heap may grow by more than V8's maximum factor, and a large one may double", async () => {
  expect(await growth(0)).toBeGreaterThan(4);
  expect(await growth(2_000_000)).toBe(2);
});

it("does not override a flag that Node.js was started with", async () => {
  expect(await growth(0, "--heap-growing-percent=50")).toBe(1.5);
});
