import { gzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { filesSource } from "../../../src/files.ts";
import { append, batchesOf, diskWith, lines, positionsOf, recordsOf } from "./reading.ts";

it.each([0, 1, 2])(
  "a rotated log and its compressed copy are read once, after %i earlier runs",
  async (earlierRuns) => {
    const fileSystem = await diskWith({ "app.log": "a\n" });
    const records: string[] = [];
    let positions = positionsOf([]);
    const run = async (): Promise<void> => {
      const batches = await batchesOf(filesSource(lines, { fileSystem }), positions);
      positions = positionsOf(batches, positions);
      records.push(...batches.flatMap((batch) => batch.records));
    };
    if (earlierRuns > 0) await run();
    await append(fileSystem, "app.log", "b\n");
    await fileSystem.rename("/in/app.log", "/in/app.log.1");
    await append(fileSystem, "app.log", "c\n");
    if (earlierRuns > 1) await run();
    await append(fileSystem, "app.log.1.gz", gzipSync("a\nb\n"));
    await run();
    await fileSystem.remove("/in/app.log.1");
    await run();
    expect(records.toSorted()).toEqual(["a", "b", "c"]);
  },
);

it("a compressed file with other content than its plain namesake is read", async () => {
  const disk = await diskWith({ "app.log": "a\n", "app.log.gz": gzipSync("b\n") });
  expect(await recordsOf(disk, lines)).toEqual(["a", "b"]);
});

it.each([
  ["its text is not read again", "a\nb\n".repeat(100), []],
  ["other text under its name is read", "c\nd\n", ["c", "d"]],
])("next to an archive that was read, %s", async (_, text, expected) => {
  const fileSystem = await diskWith({ "app.log.1.gz": gzipSync("a\nb\n".repeat(100)) });
  const positions = positionsOf(await batchesOf(filesSource(lines, { fileSystem })));
  await append(fileSystem, "app.log.1", text);
  const batches = await batchesOf(filesSource(lines, { fileSystem }), positions);
  expect(batches.flatMap((batch) => batch.records)).toEqual(expected);
  await fileSystem.remove("/in/app.log.1.gz");
  const last = await batchesOf(filesSource(lines, { fileSystem }), positionsOf(batches, positions));
  expect(last.flatMap((batch) => batch.records)).toEqual([]);
});

it("an extracted copy is not read after its archive has been rotated further", async () => {
  const fileSystem = await diskWith({ "app.log.1.gz": gzipSync("a\nb\n") });
  let positions = positionsOf(await batchesOf(filesSource(lines, { fileSystem })));
  await append(fileSystem, "app.log.1", "a\nb\n");
  for (const number of [0, 1, 2]) {
    if (number > 0)
      await fileSystem.rename(`/in/app.log.${number}.gz`, `/in/app.log.${number + 1}.gz`);
    const batches = await batchesOf(filesSource(lines, { fileSystem }), positions);
    expect(batches.flatMap(({ records }) => records)).toEqual([]);
    positions = positionsOf(batches, positions);
  }
});
