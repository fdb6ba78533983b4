import { execFileSync } from "node:child_process";
import { mkdir, mkdtemp, open, rename, rm, statfs, truncate } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { runCommand } from "./system-command.ts";

/** Large enough for an hour of log and snapshots. Unwritten blocks use no space on the host. */
const SIZE_BYTES = 256 * 1_024 * 1_024;
/**
 * Seconds until the kernel persists metadata without a sync. Longer than copying the image takes,
 * so that the copy is consistent and a background commit cannot hide a missing sync.
 */
const COMMIT_SECONDS = 600;
const BALLAST = "ballast";
const BALLAST_BLOCK = Buffer.alloc(4_096);

/** A node's storage: a plain directory, or a dedicated file system mounted on it. */
export class Volume {
  /** The data directory. Unless a file system is mounted there, the writer creates it. */
  readonly directory: string;
  #isMounted = false;

  constructor(directory: string) {
    this.directory = directory;
  }

  /**
   * Creates an ext4 image file next to the directory and mounts it. Does nothing if the volume is
   * already mounted.
   *
   * @throws {Error} If the image cannot be created or mounted.
   */
  async mountImage(): Promise<void> {
    if (this.#isMounted) return;
    const image = this.#image;
    await (await open(image, "w")).close();
    await truncate(image, SIZE_BYTES);
    await runCommand("mkfs.ext4", "-q", "-F", "-m", "0", image);
    await mkdir(this.directory, { recursive: true });
    await this.#mountImage();
  }

  /**
   * Same as `mountImage`, but falls back to tmpfs. Both have a limited size.
   *
   * @throws {Error} If neither can be mounted.
   */
  async mountAny(): Promise<void> {
    await this.mountImage().catch(() => this.#mountTmpfs());
  }

  /** Fills all free blocks with a ballast file, until `free` is called. */
  async fill(): Promise<void> {
    const path = join(this.directory, BALLAST);
    const { bavail, bsize } = await statfs(this.directory);
    // Reserves without writing. It may fail, as the file's own metadata takes blocks too.
    await runCommand("fallocate", "-l", String(bavail * bsize), path).catch(() => {});
    const ballast = await open(path, "a");
    try {
      for (;;) await ballast.write(BALLAST_BLOCK);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
      await ballast.sync(); // so that the file survives a power cut
    } finally {
      await ballast.close();
    }
  }

  /** Durably removes the file that `fill` wrote. */
  async free(): Promise<void> {
    await rm(join(this.directory, BALLAST), { force: true });
    await runCommand("sync", "--file-system", this.directory); // or a power cut brings it back
  }

  /**
   * Simulates a power cut by remounting a copy of the image as it is now. Data that the kernel has
   * not yet written to the image is lost. No file on the volume may be open.
   */
  async cutPower(): Promise<void> {
    const snapshot = `${this.#image}.found`;
    await runCommand("cp", "--sparse=always", this.#image, snapshot);
    await this.unmount(); // flushes pending writes to the old image, which is discarded
    await rename(snapshot, this.#image);
    await this.#mountImage();
  }

  /** Has no effect when nothing is mounted. */
  async unmount(): Promise<void> {
    if (!this.#isMounted) return;
    await runCommand("umount", this.directory);
    this.#isMounted = false;
  }

  /** Unmounts the volume even if files are still open. For use just before this process exits. */
  unmountSync(): void {
    if (this.#isMounted) execFileSync("umount", ["--lazy", this.directory]);
    this.#isMounted = false;
  }

  async #mountTmpfs(): Promise<void> {
    await mkdir(this.directory, { recursive: true });
    const size = `size=${SIZE_BYTES},mode=700`;
    await runCommand("mount", "-t", "tmpfs", "-o", size, "quorate-chaos", this.directory);
    this.#isMounted = true;
  }

  get #image(): string {
    return `${this.directory}.ext4`;
  }

  async #mountImage(): Promise<void> {
    const options = `loop,commit=${COMMIT_SECONDS}`;
    await runCommand("mount", "-t", "ext4", "-o", options, this.#image, this.directory);
    this.#isMounted = true;
  }
}

/**
 * Checks that `mount` works by mounting a temporary volume and unmounting it immediately.
 *
 * @throws {Error} If this machine cannot mount the volume.
 */
export async function probeVolume(mount: (volume: Volume) => Promise<void>): Promise<void> {
  if (process.platform !== "linux")
    throw new Error(`mounting a volume requires Linux, not ${process.platform}`);
  const directory = await mkdtemp(join(tmpdir(), "quorate-chaos-volume-"));
  const volume = new Volume(join(directory, "volume"));
  try {
    await mount(volume);
  } finally {
    await volume.unmount();
    await rm(directory, { recursive: true, force: true });
  }
}
