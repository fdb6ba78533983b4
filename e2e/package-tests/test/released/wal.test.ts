import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { openWal } from "@quorate/wal";
import { describe, expect, it, onTestFinished } from "vitest";
import { releases, unpacked } from "./releases.ts";

describe.each(releases("wal"))("a write-ahead log written by $release", (recording) => {
  async function logDirectory() {
    const parent = await unpacked(recording, ["log"]);
    onTestFinished(() => rm(parent, { recursive: true }));
    return join(parent, "log");
  }

  it("has every record, and accepts more", async () => {
    await using wal = await openWal({ directory: await logDirectory() });
    await wal.append([Buffer.from("record 101")]);
    const texts = [];
    for await (const { record } of wal.read(1)) texts.push(String(Buffer.from(record)).trimEnd());
    expect(texts).toEqual(Array.from({ length: 101 }, (_, at) => `record ${at + 1}`));
  });

  it("reports the loss of its last segment", async () => {
    const directory = await logDirectory();
    const segments = (await readdir(directory)).filter((name) => name.endsWith(".wal"));
    await rm(join(directory, segments.toSorted().at(-1)));
    await expect(openWal({ directory })).rejects.toMatchObject({ code: "damaged" });
  });
});
