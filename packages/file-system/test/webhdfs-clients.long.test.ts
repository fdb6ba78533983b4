import { execFile } from "node:child_process";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { SHORT_LIVED_JVM } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { bytesOf } from "./fixtures.ts";
import { CLIENTS, hadoop, noHadoop, startHdfs, startMachines } from "./machines.ts";

let machines = [];
let directory;

const peer = (name) => join(import.meta.dirname, "peers", name);

async function run([program, ...args]) {
  // Java decodes its arguments with the locale's character set.
  const env = { ...process.env, PYTHONPATH: join(CLIENTS, "python"), LC_ALL: "C.UTF-8" };
  const options = { cwd: directory, env, timeout: 280_000 };
  return (await promisify(execFile)(program, args, options)).stdout;
}

describe.skipIf(noHadoop)(`third-party clients${noHadoop}`, { timeout: 300_000 }, () => {
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), "quorate-webhdfs-"));
    machines = await startMachines(3);
  });
  afterAll(async () => {
    await Promise.all(machines.map((machine) => machine.stop()));
    await rm(directory, { recursive: true });
  });

  it("Hadoop's contract tests pass, except three that HDFS fails too and a rename during an append", async () => {
    const output = await run(
      hadoop(...SHORT_LIVED_JVM, peer("Contract.java"), `webhdfs://127.0.0.1:${machines[0].port}`),
    );
    console.log(output.match(/^(FAILED \w+|\d+ run.*)/gm).join("\n"));
    const knownFailures =
      /^FAILED test(SeekReadClosedFile|SeekPastEndOfFileThenReseekAndRead|NegativeSeek|RenameFileBeingAppended)\(/;
    expect(output.match(/^FAILED.*/gm).filter((line) => !knownFailures.test(line))).toEqual([]);
    expect(output).toMatch(/^190 run, \d failed, 2 skipped/m);
  });

  it("hdfs dfs has the same output and effects as with HDFS", async () => {
    const hdfs = await startHdfs(SHORT_LIVED_JVM);
    onTestFinished(() => hdfs.stop());
    await Promise.all(
      [0, 700, 300_000].map((length) =>
        writeFile(join(directory, `${length}.bin`), bytesOf(length)),
      ),
    );
    const commands = [
      "-mkdir -p /s/d",
      "-put 0.bin 700.bin 300000.bin /s",
      "-put 700.bin /s",
      "-put -f 700.bin /s",
      "-appendToFile 700.bin /s/300000.bin",
      "-checksum /s/*.bin",
      "-cp /s/700.bin /s/copy",
      "-mv /s/copy /s/d",
      "-chmod 600 /s/0.bin",
      "-chown ada:cooks /s/0.bin",
      "-setrep 2 /s/700.bin",
      "-touchz /s/e",
      "-mkdir /s/café",
      "-put 700.bin /s/café/文件+1;a=%41#",
      "-cp /s/café/文件+1;a=%41# /s/café/né",
      "-mv /s/café/né /s/z文件",
      "-checksum /s/z文件",
      "-ls -R /s",
      "-du /s",
      "-count /s",
      "-find /s -name c*",
      "-getfacl /s/0.bin",
      "-stat %b,%o,%r /s/700.bin",
      "-cat /s/none",
      "-tail /s/300000.bin",
      "-get -f /s/300000.bin got",
      "-rmdir /s",
      "-rm -r /s",
    ];
    const runCommands = async ({ port }) => {
      const output = await run(
        hadoop(...SHORT_LIVED_JVM, peer("Shell.java"), `webhdfs://127.0.0.1:${port}`, ...commands),
      );
      expect(
        (await readFile(join(directory, "got"))).equals(
          Buffer.concat([bytesOf(300_000), bytesOf(700)]),
        ),
      ).toBe(true);
      return output.replaceAll(/\d{4}-\d\d-\d\d \d\d:\d\d/g, "").split("\n");
    };
    expect(await runCommands(machines[0])).toEqual(await runCommands(hdfs));
  });

  it("Python's fsspec, hdfs and PyHDFS work", async () => {
    expect(await run(["python3", peer("clients.py"), `${machines[1].port}`])).toBe("ok\n");
  });

  it("npm's webhdfs works", async () => {
    const client = createRequire(`${CLIENTS}/`)("webhdfs").createClient({
      host: "127.0.0.1",
      port: machines[2].port,
    });
    const call = (name, ...args) => promisify(client[name]).call(client, ...args);
    await call("writeFile", "/npm/a", "one ");
    await call("appendFile", "/npm/a", "two");
    await call("rename", "/npm/a", "/npm/b");
    expect(await call("readdir", "/npm")).toMatchObject([{ pathSuffix: "b", length: 7 }]);
    expect(String(await call("readFile", "/npm/b"))).toBe("one two");
  });
});
