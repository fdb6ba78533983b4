import { type Clock, systemClock } from "@quorate/runtime";
import * as fc from "fast-check";
import { expect, it, vi } from "vitest";
import { captureForPacking, pack, Pieces, unpack, unpackInSteps } from "../src/packing.ts";
import { upTo } from "./fixtures.ts";

it("packing in steps gives the same value as pack, to both kinds of unpacking", async () => {
  const text = fc.oneof(fc.string(), fc.constantFrom('{"$list":0}', "\n[1\t,2]\n", "\\", "é😀"));
  const jobs = fc.array(fc.tuple(fc.nat(), fc.array(fc.nat()))).map((all) => new Map(all));
  const bytes = fc.uint8Array().map((array) => Buffer.from(array));
  const position = fc.record({ before: bytes, jobs, metadata: text, after: bytes });
  const state = fc.array(fc.tuple(text, position)).map((all) => ({ positions: new Map(all) }));
  const property = fc.property(state, async (value) => {
    const packed = Buffer.concat((await captureForPacking(value)(systemClock)).all);
    expect(unpack(packed)).toEqual(value);
    expect(await unpackInSteps(packed, systemClock)).toEqual(value);
    expect(await unpackInSteps(pack(value), systemClock)).toEqual(value);
  });
  await fc.assert(property, { numRuns: 30, seed: 1 });
});

it("yields after every 10,000 jobs, and ignores changes after the capture", async () => {
  const setTimer = vi.fn<Clock["setTimer"]>((ms, callback) => systemClock.setTimer(ms, callback));
  const clock = { ...systemClock, setTimer };
  const jobs = new Map(upTo(30_001).map((offset) => [offset, [1, offset]]));
  const value = { jobs, table: Buffer.from("old"), offsets: [1] };
  const expected = pack(value);
  const write = captureForPacking(value);
  jobs.delete(0);
  jobs.set(1, [2, 2]);
  value.table.write("new");
  value.offsets.push(2);

  const packed = Buffer.concat([...(await write(clock)).chunks()]);
  expect(setTimer).toHaveBeenCalledTimes(3);
  expect(pack(await unpackInSteps(packed, clock)).equals(expected)).toBe(true);
  expect(setTimer).toHaveBeenCalledTimes(9);
  expect(pack(unpack(packed)).equals(expected)).toBe(true);
});

it("chunks have the bytes of large and small pieces in order", () => {
  const pieces = [3, 2_200_000, 0, 5].map((length, at) => Buffer.alloc(length, `${at}abcdef`));
  const chunks = [...new Pieces(pieces).chunks()];
  expect([chunks.length, Buffer.concat(chunks).equals(Buffer.concat(pieces))]).toEqual([3, true]);
});
