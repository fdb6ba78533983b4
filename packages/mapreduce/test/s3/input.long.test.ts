import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { integerBetween, pick, seededRandom } from "@quorate/runtime";
import { missing, OWNER, s3Variables, startCountingProxy } from "@quorate/test-kit/seaweedfs";
import { parquetWriteBuffer } from "hyparquet-writer";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  csvFiles,
  fixedRecords,
  type Input,
  jsonArrays,
  runJob,
  textLines,
} from "../../src/index.ts";
import { parquetFiles } from "../../src/parquet/index.ts";
import {
  directoryWith,
  type Link,
  recordsOf,
  testBucket,
  through,
  useVariables,
} from "./test-bucket.ts";

const JOB = new URL("count-job.ts", import.meta.url);

function csvOf(rows: number, seed: string): string {
  const random = seededRandom(seed);
  const field = () =>
    pick(random, [
      "plain",
      '"two\nlines"',
      '"a ""quote"""',
      "x".repeat(integerBetween(random, 0, 200)),
    ]);
  return `id,text\n${Array.from({ length: rows }, (_, id) => `${id},${field()}\n`).join("")}`;
}

function parquetOf(rows: number, seed: string, rowGroupSize = rows / 4): Uint8Array {
  const random = seededRandom(seed);
  const columnData = Array.from("abcdefgh", (name) => ({
    name,
    data: Array.from({ length: rows }, () => integerBetween(random, 0, 1e9) / 7),
  }));
  return new Uint8Array(parquetWriteBuffer({ columnData, rowGroupSize, pageSize: 8_192 }));
}

describe.skipIf(missing !== "")(`an input on S3${missing}`, () => {
  const bucket = testBucket();
  const stored = async (objects: Record<string, string | Uint8Array>): Promise<string> => {
    const place = bucket.place();
    await bucket.put(objects, place);
    return `s3://data/${place}`;
  };
  const FORMATS: [string, (path: string) => Input, (seed: string) => string | Uint8Array][] = [
    ["a.csv", csvFiles, (seed) => csvOf(40_000, seed)],
    ["a.txt", textLines, (seed) => `${csvOf(9_000, seed)}${"long".repeat(200_000)}\nlast`],
    ["a.csv.gz", csvFiles, (seed) => gzipSync(csvOf(9_000, seed))],
    ["a.json", jsonArrays, (seed) => JSON.stringify(csvOf(9_000, seed).split("\n"))],
    [
      "a.bin",
      (path) => fixedRecords(path, { recordBytes: 100 }),
      (seed) => csvOf(20_000, seed).slice(0, 700_000),
    ],
    ["a.parquet", parquetFiles, (seed) => parquetOf(20_000, seed)],
  ];

  it.each(FORMATS)(
    "has the records of the local %s at any split size",
    async (name, input, content) => {
      const files = { [name]: content("one") };
      const expected = await recordsOf(input(directoryWith(files)), 2 ** 30);
      const url = await stored(files);
      for (const splitBytes of [70_001, 400_000, 2 ** 30]) {
        const records = await recordsOf(input(url), splitBytes);
        expect(records).toHaveLength(expected.length);
        expect(records.findIndex((record, at) => record !== expected[at])).toBe(-1);
      }
    },
  );

  it.each(FORMATS)(
    "fails if %s is replaced or deleted before any request of a task",
    async (name, input, content) => {
      const [old, replacement] = [content("one"), content("two")];
      for (let at = 0; at < 6; at++) {
        const place = bucket.place();
        await bucket.put({ [name]: old }, place);
        const source = input(`s3://data/${place}`);
        const splits = await source.splits({ splitBytes: 700_000 });
        let count = 0;
        const replacing: Link = async (request, send) => {
          if (count++ !== at) return send();
          await through(
            (_, direct) => direct(),
            async () =>
              at % 2 === 0
                ? bucket.put({ [name]: replacement }, place)
                : bucket.client().send("deleteObject", { Key: request.Key }),
          );
          return send();
        };
        const planned = { ...source, splits: async () => splits, read: source.read.bind(source) };
        const reading = through(replacing, () => recordsOf(planned));
        const outcome = await reading.then(
          () => "it was read",
          (error) => `${error.code}: ${error.message}`,
        );
        if (count <= at && at > 0) break;
        expect(outcome).toMatch(/^invalid-input: .*was replaced while it was being read/);
      }
    },
  );

  it("finds the files that the same paths find on a disk", async () => {
    const names = [
      "a.log",
      "b.csv",
      "_SUCCESS",
      ".hidden/x.log",
      "2026/01/c.log",
      "2026/02/d.log",
      "20260/e.log",
      "_k=v/f.log",
      "orders (1)/g.log",
      "a b+c%2F#é.log",
    ];
    const files = Object.fromEntries(names.map((name) => [name, name]));
    const [directory, url] = [directoryWith(files), await stored(files)];
    for (const path of [
      "",
      "/",
      "/a.log",
      "/*.log",
      "/**/*.log",
      "/2026",
      "/2026/",
      "/20*/*/*",
      "/{2026/01,20260}/*",
      "/!(a*).*",
      "/orders (1)",
      "/orders (1)/*",
      "/a b+c%2F#é.log",
      "/_k=v",
      "/2026/0[12]/?.log",
    ]) {
      expect({ path, rows: await recordsOf(textLines(url + path)) }).toEqual({
        path,
        rows: await recordsOf(textLines(directory + path)),
      });
    }
    await expect(recordsOf(textLines(`${url}/202`))).rejects.toThrow("no such object or directory");
    await expect(recordsOf(textLines(`${url}/*.xml`))).rejects.toThrow("no file matches");
    await expect(recordsOf(textLines(`${url}/2026/../a.log`))).rejects.toMatchObject({
      code: "invalid-input",
    });
  });

  /** Lists keys that SeaweedFS, which has real directories, cannot store. */
  const listing =
    (sizes: Record<string, number>, read: string[]): Link =>
    async (request) => {
      const prefix = request["Prefix"];
      if (prefix === undefined) {
        read.push(request.Key);
        throw new Error("it was read");
      }
      const entries = Object.entries(sizes).filter(([key]) => key.startsWith(prefix));
      const Contents = entries.map(([Key, Size]) => ({ Key, Size, ETag: '"e"' }));
      return { IsTruncated: false, Contents };
    };

  it("skips directory markers, keeps double slashes, and requests no empty object", async () => {
    const read: string[] = [];
    const markers = { "m/": 0, "m/dir": 0, "m/dir/": 0, "m/dir_$folder$": 0, "m/dir/empty": 0 };
    expect(
      await through(listing(markers, read), () => recordsOf(textLines("s3://data/m"))),
    ).toEqual([]);
    expect(
      await through(listing(markers, read), () => recordsOf(textLines("s3://data/m/*/*"))),
    ).toEqual([]);
    expect(read).toEqual([]);
    await expect(
      through(listing({ ...markers, "m/dir//x": 1 }, read), () =>
        recordsOf(textLines("s3://data/m")),
      ),
    ).rejects.toThrow("it was read");
    expect(read).toEqual(["m/dir//x"]);
    await expect(
      through(listing({ ...markers, "m/dir": 1 }, read), () => recordsOf(textLines("s3://data/m"))),
    ).rejects.toThrow("s3://data/m/dir is both an object and a directory");
  });

  it("reads partitions as columns, and checks a Delta table also through one of its partitions", async () => {
    const file = new Uint8Array(parquetWriteBuffer({ columnData: [{ name: "n", data: [1] }] }));
    const add = (day: string) => ({
      add: { path: `day=${day}/a.parquet`, partitionValues: { day } },
    });
    const log = (...actions: object[]) =>
      actions.map((action) => JSON.stringify(action)).join("\n");
    const url = await stored({
      "day=1/a.parquet": file,
      "day=2/a.parquet": file,
      "day=3/a.parquet": file,
      "_delta_log/00000000000000000000.json": log(
        { protocol: { minReaderVersion: 1 } },
        { metaData: {} },
        add("1"),
        add("2"),
      ),
    });
    expect(await recordsOf(parquetFiles(`${url}/day=1`))).toEqual(['{"n":1,"day":1}']);
    for (const path of ["", "/day=3", "/day=*/*.parquet"]) {
      await expect(recordsOf(parquetFiles(url + path))).rejects.toThrow(
        "day=3/a.parquet is not in its log",
      );
    }
  });

  it.each([
    ["s3://no-bucket/a", {}, "Create the bucket first, or check its name and AWS_ENDPOINT_URL"],
    ["s3://data/a", { AWS_SECRET_ACCESS_KEY: "its-secret" }, "Check AWS_SECRET_ACCESS_KEY"],
    ["s3://data/a", { AWS_ACCESS_KEY_ID: "nobody" }, "Check that AWS_ACCESS_KEY_ID"],
    ["s3://me:its-secret@data/a", {}, "bucket must be"],
  ])(
    "names the setting to change for %s with %o, and no secret",
    async (url, variables, advice) => {
      useVariables(variables);
      const { code, message } = await recordsOf(textLines(url)).catch((error) => error);
      expect({ code, message }).toEqual({
        code: "invalid-input",
        message: expect.stringContaining(advice),
      });
      expect(message).not.toContain("its-secret");
    },
  );

  it("puts no credential into a split, and reads a split that a program made", async () => {
    const url = await stored({ "a.txt": "one\ntwo\n" });
    const input = textLines(url);
    expect(JSON.stringify(await input.splits({ splitBytes: 4 }))).not.toMatch(
      new RegExp(`${OWNER.accessKeyId}|secret`),
    );
    const own = {
      splits: async () => [{ file: `${url}/a.txt`, start: 4, end: 8 }],
      read: input.read.bind(input),
    };
    expect(await recordsOf(own)).toEqual(["two"]);
  });

  describe("in worker threads", () => {
    const count = async (input: string, columns = "", signal?: AbortSignal) => {
      const output = join(directoryWith({}), "out");
      await runJob(JOB, {
        output,
        args: { input, columns },
        workers: 2,
        partitions: 1,
        ...(signal && { signal }),
      });
      return Number(readFileSync(join(output, "part-00000"), "utf8").split("\t")[1]);
    };
    const proxied = async () => {
      const proxy = await startCountingProxy(bucket.server());
      onTestFinished(() => proxy.stop());
      useVariables(s3Variables(proxy.port));
      return proxy.totals;
    };

    it("downloads only the selected columns, each chunk in one request", async () => {
      const file = parquetOf(80_000, "columns");
      const url = await stored({ "a.parquet": file });
      const totals = await proxied();
      expect(await count(`${url}/a.parquet`, "b,g")).toBe(80_000);
      // Planning and each task also read the footer.
      expect(totals.bytes).toBeLessThan(file.length / 4 + 6 * 2 ** 16);
      expect(totals.requests).toBeLessThanOrEqual(4 * 2 + 14);
    });

    it("needs two requests for each small file", async () => {
      const url = await stored(
        Object.fromEntries(
          Array.from({ length: 30 }, (_, at) => [`${at}.csv`, csvOf(10, "small")]),
        ),
      );
      const totals = await proxied();
      expect(await count(url)).toBe(300);
      expect(totals.requests).toBe(61);
    });

    it.each([
      ["a.csv", () => csvOf(40_000, "abort")],
      ["a.parquet", () => parquetOf(20_000, "abort")],
    ])(
      "an abort ends a read of %s that the server never answers, at any request",
      async (name, content) => {
        const url = await stored({ [name]: content() });
        let [stop, remaining] = [new AbortController(), 0];
        const silent = createServer((request, response) => {
          if (remaining-- <= 0) return stop.abort();
          const { port } = bucket.server();
          const { method, url: path, headers } = request;
          process
            .getBuiltinModule("node:http")
            .get({ host: "127.0.0.1", port, method, path, headers }, (reply) => {
              reply.pipe(response.writeHead(reply.statusCode!, reply.headers));
            });
        });
        await once(silent.listen(0, "127.0.0.1"), "listening");
        onTestFinished(() => silent.close().closeAllConnections());
        useVariables(s3Variables((silent.address() as AddressInfo).port));
        for (const answered of [0, 1, 3, name === "a.csv" ? 6 : 20]) {
          [stop, remaining] = [new AbortController(), answered];
          await expect(count(`${url}/${name}`, "", stop.signal)).rejects.toMatchObject({
            code: "aborted",
          });
        }
      },
    );
  });
});
