import { execFileSync, spawn, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { promises } from "node:fs";
import { cp, mkdir, mkdtemp, readdir, realpath, rm, symlink } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { lockDirectory } from "../src/directory-lock/index.ts";
import { systemFileSystem } from "../src/index.ts";

const PROGRAM = join(import.meta.dirname, "lock-holder.mjs");
const NAMESPACES = ["--map-root-user", "--net", "--mount", "--pid", "--fork", "--kill-child"];
const hasNamespaces = spawnSync("unshare", [...NAMESPACES, "true"]).status === 0;
const WITH_FLOCK = "true";
const WITHOUT_FLOCK = "mount --bind /dev/null $(command -v flock)";

let root;
let directory;

beforeEach(async () => {
  root = await realpath(await mkdtemp(join(tmpdir(), "directory-lock-")));
  directory = join(root, `a long name (${"x".repeat(150)})`);
  await mkdir(directory);
});

afterEach(() => rm(root, { recursive: true }));

async function hold(path) {
  const lock = await lockDirectory(path);
  onTestFinished(() => lock[Symbol.asyncDispose]());
}

/** Starts `lock-holder.mjs` in namespaces of its own, after the shell command `setup`. */
async function startContainer(setup, path = directory) {
  const args = ["sh", "-c", `${setup} && exec "$@"`, "sh", process.execPath, PROGRAM, path];
  const child = spawn("unshare", [...NAMESPACES, ...args]);
  onTestFinished(() => void child.kill("SIGKILL"));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const send = async (command) => (child.stdin.write(`${command}\n`), (await lines.next()).value);
  const pid = Number(await send("pid"));
  const kill = async () => {
    process.kill(pid, "SIGKILL");
    await once(child, "close");
  };
  return { send, kill, pid };
}

describe("lockDirectory", () => {
  it("rejects a second attempt through any path, and names the holder", async () => {
    await hold(directory);
    await symlink(directory, join(root, "link"));
    for (const path of [directory, join(root, "link")]) {
      await expect(lockDirectory(path)).rejects.toMatchObject({
        code: "in-use",
        message: `${path} is in use by process ${process.pid}`,
      });
    }
  });

  it("refuses a writable directory that cannot hold a lock, unless that is allowed", async () => {
    await symlink(join(root, "elsewhere"), join(directory, ".quorate-lock"));
    await expect(lockDirectory(directory)).rejects.toMatchObject({
      code: "io-error",
      message: expect.stringContaining("QUORATE_ALLOW_UNLOCKED=1"),
    });
    vi.stubEnv("QUORATE_ALLOW_UNLOCKED", "1");
    onTestFinished(() => void vi.unstubAllEnvs());
    await hold(directory);
    await expect(lockDirectory(directory)).rejects.toMatchObject({ code: "in-use" });
  });

  it("refuses a socket as the lock on NFS, where it excludes no other machine", async () => {
    await mkdir(join(directory, ".quorate-lock"));
    const statfs = vi.spyOn(promises, "statfs").mockResolvedValue({ type: 0x6969 });
    syncBuiltinESMExports();
    onTestFinished(() => (statfs.mockRestore(), syncBuiltinESMExports()));
    await expect(lockDirectory(directory)).rejects.toThrow(/NFS needs .*QUORATE_ALLOW_UNLOCKED=1/);
    statfs.mockResolvedValue({ type: 0xef53 });
    await hold(directory);
  });

  it("keeps any two scopes independent", async () => {
    const scopes = ["", "wal", "WAL", "../a/b", "x".repeat(300)];
    const locks = await Promise.all(scopes.map((scope) => lockDirectory(directory, scope)));
    expect(await readdir(directory)).toHaveLength(scopes.length);
    expect(await systemFileSystem.list(directory)).toEqual([]);
    for (const lock of locks) await lock[Symbol.asyncDispose]();
    expect(await readdir(directory)).toEqual([]);
  });

  it("does not lock a copy that fs.cp makes of the locked directory", async () => {
    await hold(directory);
    await cp(directory, join(root, "copy"), { recursive: true });
    await hold(join(root, "copy"));
    await expect(lockDirectory(directory)).rejects.toMatchObject({ code: "in-use" });
  });

  it("never releases the lock of a later holder", async () => {
    const first = await lockDirectory(directory);
    await rm(directory, { recursive: true });
    await mkdir(directory);
    await hold(directory);
    await first[Symbol.asyncDispose]();
    await first[Symbol.asyncDispose]();
    await expect(lockDirectory(directory)).rejects.toMatchObject({ code: "in-use" });
  });

  it.runIf(process.platform === "linux").each([0, 108])(
    "notices an earlier release whose address is padded to %d bytes",
    async (bytes) => {
      const name = createHash("sha256").update(directory).digest("hex").slice(0, 32);
      const holder = createServer((socket) => socket.on("error", () => {}).end("4194305"));
      await once(holder.listen(`\0quorate-${name}`.padEnd(bytes, "\0")), "listening");
      await expect(lockDirectory(directory)).rejects.toThrow("is in use by process 4194305");
      await once(holder.close(), "close");
      await hold(directory);
    },
  );

  it("rejects a missing directory with not-found", async () => {
    const path = join(directory, "none");
    await expect(lockDirectory(path)).rejects.toMatchObject({ code: "not-found", path });
  });
});

describe.runIf(hasNamespaces).each([
  ["with flock", WITH_FLOCK],
  ["without flock", WITHOUT_FLOCK],
])("containers %s", (_, image) => {
  const startMany = (length) => Promise.all(Array.from({ length }, () => startContainer(image)));

  it("have one winner among ten, again after each winner is killed", async () => {
    const containers = await startMany(10);
    while (containers.length > 0) {
      const outcomes = await Promise.all(containers.map(({ send }) => send("lock")));
      expect(outcomes.filter((outcome) => !outcome.startsWith("in-use"))).toEqual(["locked"]);
      await containers.splice(outcomes.indexOf("locked"), 1)[0].kill();
    }
  });

  it("never overlap while they lock and release concurrently, and leave nothing behind", async () => {
    const outcomes = await Promise.all((await startMany(4)).map(({ send }) => send("compete")));
    expect(outcomes).toEqual(Array(4).fill("alone"));
    expect(await readdir(directory)).toEqual([]);
  });

  it("exclude each other if one volume has two paths, even while the holder is paused", async () => {
    const mounted = await mkdtemp(join(root, "data-"));
    const first = await startContainer(image);
    const second = await startContainer(
      `${image} && mount --bind "${directory}" "${mounted}"`,
      mounted,
    );
    expect(await first.send("lock")).toBe("locked");
    process.kill(first.pid, "SIGSTOP");
    expect(await second.send("lock")).toMatch(/^in-use/);
  });

  it("do not exclude each other if two volumes have one path", async () => {
    await hold(directory);
    const other = await startContainer(`${image} && mount -t tmpfs none "${directory}"`);
    expect(await other.send("lock")).toBe("locked");
  });

  it.each(['cp -a "$0"/. "$1"', 'tar -cC "$0" . | tar -xC "$1"'])(
    "can lock a copy from %s",
    async (script) => {
      const copy = await mkdtemp(join(root, "copy-"));
      expect(await (await startContainer(image)).send("lock")).toBe("locked");
      execFileSync("sh", ["-c", script, directory, copy], { stdio: "pipe" });
      expect(await (await startContainer(image, copy)).send("lock")).toBe("locked");
    },
  );

  it("do not share a lock between the workers of node:cluster", async () => {
    expect(await (await startContainer(image)).send("fork")).toBe("locked in-use");
  });

  it("exclude a container of the other kind", async () => {
    const other = await startContainer(image === WITH_FLOCK ? WITHOUT_FLOCK : WITH_FLOCK);
    expect(await (await startContainer(image)).send("lock")).toBe("locked");
    expect(await other.send("lock")).toMatch(/^in-use: .* is in use by process 1\b/);
  });

  it("refuse a disk that is too full for the lock, unless that is allowed", async () => {
    const setup = `${image} && mount -t tmpfs -o nr_inodes=1 none "${directory}"`;
    expect(await (await startContainer(setup)).send("lock")).toMatch(
      /^io-error: .*Free some space, or set QUORATE_ALLOW_UNLOCKED=1/,
    );
    const { send } = await startContainer(`${setup} && export QUORATE_ALLOW_UNLOCKED=1`);
    expect(await send("lock")).toBe("locked");
    expect(await send("lock")).toMatch(/^in-use/);
  });

  it("retain their lock when the disk fills up", async () => {
    expect(await (await startContainer(image)).send("lock")).toBe("locked");
    const full = Object.assign(new Error("no space"), { code: "ENOSPC" });
    const spy = vi.spyOn(promises, "mkdir").mockRejectedValue(full);
    syncBuiltinESMExports();
    onTestFinished(() => {
      spy.mockRestore();
      syncBuiltinESMExports();
    });
    await expect(lockDirectory(directory)).rejects.toMatchObject({ code: "in-use" });
  });

  it("lock a read-only directory against their own processes", async () => {
    const { send } = await startContainer(`${image} && mount -t tmpfs -o ro none "${directory}"`);
    expect(await send("lock")).toBe("locked");
    expect(await send("lock")).toMatch(/^in-use/);
  });
});
