import { freePort } from "@quorate/servers";
import { execFile } from "node:child_process";
import { copyFile, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { bytesOf, until } from "./fixtures.ts";
import { install, startMachines } from "./machines.ts";

let machines, directory;
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-files-"));
  await install(directory);
  machines = await startMachines(3, 6_000);
});
afterAll(() =>
  Promise.all([rm(directory, { recursive: true }), ...machines.map((machine) => machine.stop())]),
);

const request = ({ port }, method, target, body?) =>
  fetch(`http://127.0.0.1:${port}/webhdfs/v1${target}`, { method, body, duplex: "half" });
const json = async (target) => (await request(machines[0], "GET", target)).json();
const peer = (name) => join(import.meta.dirname, "peers", name);

async function run([program, ...args]) {
  const env = {
    ...process.env,
    QUORATE_DFS: `http://127.0.0.1:${machines[0].port}`,
  };
  return (await promisify(execFile)(program, args, { cwd: directory, env, timeout: 280_000 }))
    .stdout;
}

describe("MapReduce", () => {
  const COUNTS = ["be\t600002", "not\t300001", "or\t300001", "to\t600002"];
  beforeAll(async () => {
    const line = "to be or not to be\r\n";
    await request(
      machines[0],
      "PUT",
      "/texts/long%20one.txt?op=CREATE&blocksize=100001&replication=2",
      line.repeat(300_000),
    );
    await request(machines[0], "PUT", "/texts/short.gz?op=CREATE", new Blob([gzipSync(line)]));
    const job = `import { textLines } from "@quorate/mapreduce";
      import { wordCount } from "@quorate/mapreduce/jobs";
      export default wordCount({ input: textLines("dfs:/texts") });`;
    await writeFile(join(directory, "job.mjs"), job);
  });

  async function linesIn(path) {
    const parts = (await json(`${path}?op=LISTSTATUS`)).FileStatuses.FileStatus.filter(
      ({ pathSuffix }) => pathSuffix.startsWith("part-"),
    );
    const texts = await Promise.all(
      parts.map(async ({ pathSuffix }) =>
        (await request(machines[1], "GET", `${path}/${pathSuffix}?op=OPEN`)).text(),
      ),
    );
    return texts.join("").trim().split("\n").toSorted();
  }

  it("reads and writes dfs: from the command line, and overwrites only job output, on request", async () => {
    const command = [
      process.execPath,
      "node_modules/@quorate/mapreduce/bin/quorate-mapreduce.js",
      "run",
      "job.mjs",
    ];
    const count = (args) => run([...command, ...args.split(" ")]);
    await count("--input dfs:/texts/*.gz --output dfs:/out/words");
    await expect(count("--output dfs:/out/words")).rejects.toThrow("already exists");
    await expect(count("--output dfs:/texts --overwrite")).rejects.toThrow("is not the output");
    await expect(count("--input dfs:/none --output dfs:/other")).rejects.toThrow("dfs:/none");
    await count("--input dfs:/texts/* --output dfs:/out/words --overwrite");
    expect(await linesIn("/out/words")).toEqual(COUNTS);
    expect((await json("/out?op=GETFILESTATUS")).FileStatus.childrenNum).toBe(1);
  });

  it("counts correctly when one of three workers is killed, and runs most tasks near their blocks", async () => {
    await copyFile(peer("word-count.mjs"), join(directory, "word-count.mjs"));
    const ports = await Promise.all([0, 1, 2, 3].map(() => freePort()));
    const { local, remote } = JSON.parse(
      await run([
        process.execPath,
        "word-count.mjs",
        "master",
        ports.join(),
        ...machines.map(({ port }) => `${port}`),
      ]),
    );
    console.log(`${local} of ${local + remote} map tasks ran near their blocks`);
    expect(await linesIn("/counted")).toEqual(COUNTS);
    expect(local).toBeGreaterThan(remote);
  });
});

describe.each(["another machine", "the writer"])("kill -9 of %s", (who) => {
  const PARTS = 6;
  const part = bytesOf(1_500_000);
  const phases = {
    "before the first block": 0,
    "within a block": 3,
    "at the end of the body": PARTS,
    "after the response": -1,
  };

  it.each(Object.entries(phases))(
    "%s leaves the file either complete, or absent and unacknowledged",
    async (_, after) => {
      const [writer, other, reader] = machines;
      const victim = (who === "the writer" ? writer : other).process;
      const path = `/killed/${who.length}${after}`;
      async function* body() {
        for (let at = 0; at <= PARTS; at++) {
          if (at === after) await victim.kill();
          if (at < PARTS) yield part;
        }
      }
      const response = await request(
        writer,
        "PUT",
        `${path}?op=CREATE&blocksize=4000000&data=true`,
        body(),
      ).catch(() => undefined);
      await victim.kill();
      onTestFinished(() => victim.start());
      const isAcknowledged = response?.status === 201;
      expect(isAcknowledged, await response?.text()).toBe(victim !== writer.process || after < 0);
      await until(async () => {
        const found = await request(reader, "GET", `${path}?op=OPEN`);
        expect(found.status).toBe(isAcknowledged ? 200 : 404);
        expect(
          Buffer.from(await found.arrayBuffer()).equals(Buffer.concat(Array(PARTS).fill(part))),
        ).toBe(isAcknowledged);
      });
    },
  );
});
