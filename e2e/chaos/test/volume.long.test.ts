import { mkdtemp, open, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { failureReason } from "../src/system-command.ts";
import { probeVolume, Volume } from "../src/volume.ts";

const noImages = await failureReason(() => probeVolume((volume) => volume.mountImage()));
const noVolumes = await failureReason(() => probeVolume((volume) => volume.mountAny()));
const skipSuffix = (reason: string | undefined): string => (reason ? ` (skipped: ${reason})` : "");

describe("Volume", () => {
  let directory: string;
  let volume: Volume;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-volume-test-"));
    volume = new Volume(join(directory, "volume"));
  });

  afterEach(async () => {
    await volume.unmount();
    await rm(directory, { recursive: true, force: true });
  });

  it.skipIf(noImages)(
    `a power cut preserves synced data and discards unsynced data${skipSuffix(noImages)}`,
    async () => {
      await volume.mountImage();
      const kept = join(volume.directory, "kept");
      await writeSynced(kept, "durable");
      await writeFile(kept, "durable, and more");
      await writeFile(join(volume.directory, "gone"), "not durable");
      await volume.cutPower();
      expect(await readdir(volume.directory)).not.toContain("gone");
      expect(String(await readFile(kept))).not.toContain("more");
      await writeSynced(kept, "again");
      await volume.cutPower();
      expect(String(await readFile(kept))).toBe("again");
    },
  );

  it.skipIf(noVolumes)(
    `a full volume rejects writes until space is freed${skipSuffix(noVolumes)}`,
    async () => {
      await volume.mountAny();
      const path = join(volume.directory, "file");
      await volume.fill();
      await expect(writeSynced(path, "x".repeat(4_096))).rejects.toMatchObject({ code: "ENOSPC" });
      await volume.free();
      await writeSynced(path, "room");
      expect(String(await readFile(path))).toBe("room");
    },
  );

  it.skipIf(noImages)(
    `freed space stays free after a power cut${skipSuffix(noImages)}`,
    async () => {
      await volume.mountImage();
      await volume.fill();
      await volume.free();
      await volume.cutPower();
      const path = join(volume.directory, "file");
      await writeSynced(path, "room");
      expect(String(await readFile(path))).toBe("room");
    },
  );

  it("unmounting a volume that was never mounted does nothing", async () => {
    await volume.unmount();
    volume.unmountSync();
    expect(await readdir(directory)).toEqual([]);
  });
});

async function writeSynced(path: string, text: string): Promise<void> {
  const file = await open(path, "w");
  try {
    await file.writeFile(text);
    await file.sync();
  } finally {
    await file.close();
  }
}
