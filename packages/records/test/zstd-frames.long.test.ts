import { execFileSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { ZstdFrames } from "../src/zstd-frames.ts";

const hasZstd = (() => {
  try {
    execFileSync("zstd", ["--version"]);
    return true;
  } catch {
    return false;
  }
})();

async function* pieces(bytes, size) {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function framesOf(bytes, size) {
  const frames = new ZstdFrames(pieces(bytes, size));
  const found = [];
  while (await frames.next()) {
    const frame = [];
    for await (const piece of frames.frame()) frame.push(piece);
    found.push(Buffer.concat(frame));
  }
  return found;
}

describe.skipIf(!hasZstd)(`ZstdFrames${hasZstd ? "" : " (skipped: zstd is not installed)"}`, () => {
  it("splits consecutive frames of every kind", async () => {
    const text = Array.from({ length: 60_000 }, (_, index) => `${index ** 2 % 977} `).join("");
    const inputs = ["", "x", "x".repeat(1_000_000), text];
    const options = [[], ["--no-check"], ["-19"], ["--no-content-size"], ["--fast=5"]];
    const frames = inputs.flatMap((input) =>
      options.map((flags) =>
        execFileSync("zstd", ["-c", ...flags], { input, stdio: ["pipe", "pipe", "ignore"] }),
      ),
    );
    const skippable = Buffer.from("502a4d1803000000616263", "hex");
    const all = [...frames, skippable, ...frames.slice(0, 3)];
    const bytes = Buffer.concat(all);
    for (const size of [7, 64 * 1_024]) expect(await framesOf(bytes, size)).toEqual(all);
    await expect(framesOf(bytes.subarray(1), 100)).rejects.toThrow("start of a zstd frame");
    await expect(framesOf(bytes.subarray(0, -1), 100)).rejects.toThrow("unexpected end of file");
  });
});
