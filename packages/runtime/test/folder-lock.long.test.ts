import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { once } from "node:events";
import { mkdtemp, realpath, rm, symlink, writeFile } from "node:fs/promises";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { lockFolder } from "../src/folder-lock.ts";

describe("lockFolder", () => {
  let folder: string;

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), "folder-lock-"));
  });

  afterEach(() => rm(folder, { recursive: true }));

  it("rejects a second attempt through any path and names the holder", async () => {
    const lock = await lockFolder(folder);
    const link = join(folder, "link");
    await symlink(folder, link);
    for (const path of [folder, link]) {
      await expect(lockFolder(path)).rejects.toMatchObject({
        code: "in-use",
        message: expect.stringContaining(`process ${process.pid}`),
      });
    }
    await lock[Symbol.asyncDispose]();
    await (await lockFolder(folder))[Symbol.asyncDispose]();
  });

  it("locks a free directory without querying a holder, which a pause could time out", async () => {
    const sockets = [];
    const record = (socket) => sockets.push(socket);
    subscribe("net.client.socket", record);
    onTestFinished(() => void unsubscribe("net.client.socket", record));
    await (await lockFolder(folder))[Symbol.asyncDispose]();
    expect(sockets).toEqual([]);
  });

  /** Runs a program that has `lockFolder` and `folder` in scope, until its first output. */
  async function startProgram(code: string) {
    const program = join(folder, "program.mjs");
    const source = new URL("../src/folder-lock.ts", import.meta.url);
    const prelude = `import { lockFolder } from "${source.href}"; const folder = ${JSON.stringify(folder)};`;
    await writeFile(program, prelude + code);
    const child = spawn(process.execPath, ["--import", "@oxc-node/core/register", program], {
      cwd: import.meta.dirname,
      stdio: ["ignore", "pipe", "inherit"],
    });
    onTestFinished(() => void child.kill("SIGKILL"));
    const [output] = await once(child.stdout, "data");
    return { child, output: String(output).trim() };
  }

  const HOLD = 'await lockFolder(folder); console.log("locked"); setInterval(() => {}, 1_000);';

  it("is released when its holder is killed by SIGKILL", async () => {
    const { child } = await startProgram(HOLD);
    await expect(lockFolder(folder)).rejects.toMatchObject({ code: "in-use" });
    child.kill("SIGKILL");
    await once(child, "close");
    await (await lockFolder(folder))[Symbol.asyncDispose]();
  });

  it("rejects instead of hanging if the holder does not respond", async () => {
    await startProgram(`${HOLD} Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);`);
    await expect(lockFolder(folder)).rejects.toMatchObject({
      code: "in-use",
      message: `${folder} is in use by a process that does not respond`,
    });
  });

  it("is not shared by the workers of node:cluster", async () => {
    const { output } = await startProgram(`
      import cluster from "node:cluster";
      import { once } from "node:events";
      if (cluster.isPrimary) {
        const [first] = await once(cluster.fork(), "message");
        const [second] = await once(cluster.fork(), "message");
        console.log(first, second);
      } else {
        process.send(await lockFolder(folder).then(() => "locked", (error) => error.code));
      }`);
    expect(output).toBe("locked in-use");
  });

  describe.runIf(process.platform === "linux")("on Linux", () => {
    async function plainAddress() {
      const hash = createHash("sha256").update(await realpath(folder));
      return `\0quorate-${hash.digest("hex").slice(0, 32)}`;
    }

    it.each([0, 108])("excludes a holder whose address is padded to %d bytes", async (bytes) => {
      const holder = createServer((socket) => socket.on("error", () => {}).end("4194305"));
      await once(holder.listen((await plainAddress()).padEnd(bytes, "\0")), "listening");
      await expect(lockFolder(folder)).rejects.toThrow("is in use by process 4194305");
      await once(holder.close(), "close");
      await (await lockFolder(folder))[Symbol.asyncDispose]();
    });

    it("can be released while a client stays connected", async () => {
      const lock = await lockFolder(folder);
      const client = connect({ path: await plainAddress(), allowHalfOpen: true });
      await once(client, "data");
      await expect(lock[Symbol.asyncDispose]()).resolves.toBeUndefined();
      client.destroy();
    });
  });

  it("rejects a missing directory with not-found", async () => {
    const path = join(folder, "none");
    await expect(lockFolder(path)).rejects.toMatchObject({ code: "not-found", path });
  });
});
