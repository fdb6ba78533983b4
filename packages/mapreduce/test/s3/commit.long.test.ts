import { integerBetween, seededRandom } from "@quorate/runtime";
import { abortUpload, download, S3Error } from "@quorate/runtime/s3/internal";
import { missing, READER, s3Variables } from "@quorate/test-kit/seaweedfs";
import { describe, expect, it, vi } from "vitest";
import { copyToS3, defineMapJob, runJob, textFiles, textLines } from "../../src/index.ts";
import { requireS3Output } from "../../src/output/s3-output.ts";
import {
  directoryWith,
  type Link,
  recordsOf,
  type Request,
  testBucket,
  through,
  useVariables,
} from "./test-bucket.ts";

const UNFINISHED = /^cannot read .*: the commit of .* is unfinished/;
const OVERWRITE = { overwrite: true };

/** `Day=` sorts before the records, and `part` after them. */
const PARTS = ["Day=1/part-00000.txt", "part-00001.txt", "part-00002.txt"];
const rowsOf = (run: string) =>
  PARTS.slice(0, run === "old" ? 3 : 2).map((name) => `${run} ${name}`);
const resultOf = (run: string) =>
  directoryWith({
    _SUCCESS: "{}",
    ...Object.fromEntries(rowsOf(run).map((row, at) => [PARTS[at], row])),
  });

const isCreation = ({ IfNoneMatch }: Request) => IfNoneMatch === "*";
/** Repeating a read changes nothing, and a second start would leave an upload. */
const isRepeatedWrite = ({ operation }: Request) =>
  !["getObject", "listObjectsV2", "createMultipartUpload"].includes(operation);
/** A listing of one key per page is as far from a snapshot as it can be. */
const paged = (request: Request): Request =>
  request.operation === "listObjectsV2" ? { ...request, MaxKeys: 1 } : request;

/** Starts `work`, and holds its requests from number `at` on. */
async function heldAt<T>(at: number | ((request: Request) => boolean), work: () => Promise<T>) {
  const inFlight: Promise<unknown>[] = [];
  let [count, isHeld, reach, release] = [0, false, () => {}, () => {}];
  const reached = new Promise<void>((resolve) => (reach = resolve));
  const released = new Promise<void>((resolve) => (release = resolve));
  const link: Link = async (request, send) => {
    isHeld ||= typeof at === "number" ? count++ === at : at(request);
    if (isHeld) {
      reach();
      await released;
    }
    const sending = send(paged(request));
    inFlight.push(sending);
    return sending;
  };
  const outcome = through(link, work).catch((error: Error) => error);
  await Promise.race([reached, outcome]);
  await Promise.allSettled(inFlight);
  return { isHeld, resume: () => (release(), outcome) };
}

describe.skipIf(missing !== "")(`a commit to S3${missing}`, () => {
  const bucket = testBucket();
  const urlOf = (place: string) => `s3://data/${place}`;
  const read = (url: string) => recordsOf(textLines(url));
  /** Returns the run whose whole result a job reads. */
  const visible = async (url: string): Promise<string> => {
    const rows = await read(url).catch((error: Error) => error);
    if (rows instanceof Error) {
      if (/no such object/.test(rows.message)) return "nothing";
      expect(rows.message).toMatch(UNFINISHED);
      return "unfinished";
    }
    const run = rows[0]!.split(" ")[0]!;
    expect(rows).toEqual(rowsOf(run));
    return run;
  };
  const withOldResult = async (): Promise<string> => {
    const place = bucket.place();
    await copyToS3(resultOf("old"), urlOf(place));
    return place;
  };

  it.each(["old", "nothing"])(
    "replaces %s whole after a crash at any request, and the next run finishes it",
    async (before) => {
      const seen: string[] = [];
      for (let at = 0; ; at++) {
        const place = before === "old" ? await withOldResult() : bucket.place();
        const url = urlOf(place);
        const { isHeld } = await heldAt(at, () => copyToS3(resultOf("new"), url, OVERWRITE));
        const state = await visible(url);
        if (state !== seen.at(-1)) seen.push(state);
        const names = await bucket.sizes(place);
        // Other readers trust the marker.
        const parts = names.filter((name) => name.includes("part-"));
        if (names.includes("_SUCCESS 0"))
          expect(parts).toHaveLength(state === "old" || parts.length === 3 ? 3 : 2);
        const rerun = await requireS3Output(url, {}).catch((error: { code: string }) => error.code);
        expect(rerun).toBe(state === "nothing" ? undefined : "output-exists");
        expect(await visible(url)).toBe(state === "unfinished" ? "new" : state);
        if (!isHeld) break;
      }
      expect(seen).toEqual([before, "unfinished", "new"]);
    },
  );

  it("keeps the later result whole when a run is paused at any request", async () => {
    for (let at = 0, isHeld = true; isHeld; at++) {
      const place = await withOldResult();
      const paused = await heldAt(at, () => copyToS3(resultOf("slow"), urlOf(place), OVERWRITE));
      const hasCommitted = (await visible(urlOf(place))) !== "old";
      await copyToS3(resultOf("fast"), urlOf(place), OVERWRITE);
      expect(await paused.resume()).toBeUndefined();
      expect(await visible(urlOf(place))).toBe(hasCommitted ? "fast" : "slow");
      expect(await bucket.openUploads(place)).toBe(0);
      expect(await bucket.sizes(place)).toContain("_SUCCESS 0");
      ({ isHeld } = paused);
    }
  });

  it("commits once when the response to any request is lost", async () => {
    const place = await withOldResult();
    // The client retries a request whose response is lost.
    const twice: Link = async (request, send) => {
      if (isRepeatedWrite(request)) await send().catch(() => {});
      return send();
    };
    await through(twice, () => copyToS3(resultOf("new"), urlOf(place), OVERWRITE));
    expect(await bucket.sizes(place)).toEqual([
      "Day=1/part-00000-RUN.txt 24",
      "_SUCCESS 0",
      "_commit-1 0",
      "_commit-2 0",
      "part-00001-RUN.txt 18",
    ]);
  });

  it("commits once when another run acts between any lost response and its retry", async () => {
    for (let at = 0, count = 1; at < count; at++) {
      const place = await withOldResult();
      count = 0;
      const interrupted: Link = async (request, send) => {
        if (count++ !== at || !isRepeatedWrite(request)) return send();
        await send().catch(() => {});
        await through(
          (_, direct) => direct(),
          () => requireS3Output(urlOf(place), OVERWRITE),
        );
        return send();
      };
      await through(interrupted, () => copyToS3(resultOf("new"), urlOf(place), OVERWRITE));
      expect(await visible(urlOf(place))).toBe("new");
      expect(await bucket.sizes(place)).not.toContain("_commit-3 0");
    }
  });

  it("leaves the old result or a commit that can be finished when any request fails", async () => {
    for (let at = 0, error: unknown = true; error; at++) {
      const place = await withOldResult();
      let count = 0;
      const failing: Link = async (request, send) => {
        // The check for an object at the output's own key tolerates a failure.
        if (request.Key === place || count++ !== at) return send();
        if (request.operation !== "createMultipartUpload") await send().catch(() => {});
        throw new S3Error("unavailable", "no response");
      };
      const copy = () => copyToS3(resultOf("new"), urlOf(place), OVERWRITE);
      error = await through(failing, copy).catch((thrown: unknown) => thrown);
      const isUnchanged =
        error !== undefined && !/may be unfinished/.test((error as Error).message);
      if (isUnchanged) expect(await bucket.openUploads(place)).toBe(0);
      await requireS3Output(urlOf(place), OVERWRITE);
      expect(await visible(urlOf(place))).toBe(isUnchanged ? "old" : "new");
    }
  });

  it("ends with one whole result when three runs overlap", async () => {
    const random = seededRandom("three runs");
    for (let round = 0; round < 25; round++) {
      const place = await withOldResult();
      const runs = [];
      for (const run of ["a", "b", "c"]) {
        const copy = () => copyToS3(resultOf(run), urlOf(place), OVERWRITE);
        runs.splice(
          integerBetween(random, 0, runs.length),
          0,
          await heldAt(integerBetween(random, 5, 34), copy),
        );
        await visible(urlOf(place));
      }
      for (const run of runs) {
        expect(await run.resume()).toBeUndefined();
        await visible(urlOf(place));
      }
      expect(["a", "b", "c"]).toContain(await visible(urlOf(place)));
      const records = (await bucket.sizes(place)).filter((name) => name.startsWith("_commit"));
      expect(records).toEqual([1, 2, 3, 4].map((number) => `_commit-${number} 0`));
    }
  });

  it("without overwrite, lets one of two runs win and removes the other's parts", async () => {
    const place = bucket.place();
    const loser = await heldAt(isCreation, () => copyToS3(resultOf("a"), urlOf(place)));
    await copyToS3(resultOf("b"), urlOf(place));
    expect(await loser.resume()).toMatchObject({ code: "output-exists" });
    expect(await visible(urlOf(place))).toBe("b");
    expect(await bucket.openUploads(place)).toBe(0);
  });

  it.each([
    ["", "old"],
    ["/*.txt", "old"],
    ["/part-*", "old"],
    ["/Day=1", "old"],
    ["", "nothing"],
  ])(
    "shows a reader of OUTPUT%s one result or an error, while it replaces %s",
    async (part, before) => {
      const wanted = (run: string) =>
        rowsOf(run).filter(
          (row) => part === "" || row.includes("Day=1") === part.includes("Day=1"),
        );
      const random = seededRandom(part + before);
      for (let round = 0; round < 30; round++) {
        const place = before === "old" ? await withOldResult() : bucket.place();
        const reader = await heldAt(round % 15, () => read(urlOf(place) + part));
        const writer = await heldAt(integerBetween(random, 10, 28), () =>
          copyToS3(resultOf("new"), urlOf(place), OVERWRITE),
        );
        if (round % 3 === 0) await writer.resume();
        const rows = await reader.resume();
        await writer.resume();
        if (rows instanceof Error)
          expect(rows.message).toMatch(/is unfinished|was replaced|no such object/);
        else expect([wanted("old"), wanted("new")]).toContainEqual(rows);
      }
    },
  );

  it.each([
    "",
    "/*.txt",
    "/part-*",
    "/Day=1",
    "/Day=1/*.txt",
    "/Day=1/part-*",
    "/Day=*/*",
    "/D*/**",
  ])(
    "rejects a reader of OUTPUT%s while it is unfinished, but not one of a sibling",
    async (part) => {
      const place = await withOldResult();
      await bucket.put({ "a.txt": "a" }, place.slice(0, -1));
      const isLastStep = ({ operation, Key }: Request) =>
        operation === "putObject" && Key!.endsWith("_SUCCESS");
      await heldAt(isLastStep, () => copyToS3(resultOf("new"), urlOf(place), OVERWRITE));
      await expect(read(urlOf(place) + part)).rejects.toThrow(UNFINISHED);
      expect(await read(urlOf(place.slice(0, -1)))).toEqual(["a"]);
    },
  );

  it("supersedes a commit whose upload has expired, but only with overwrite", async () => {
    const place = await withOldResult();
    const url = urlOf(place);
    const crashed = await heldAt(
      ({ operation, Key }) => operation === "deleteObject" && Key!.endsWith("_SUCCESS"),
      () => copyToS3(resultOf("lost"), url, OVERWRITE),
    );
    const chunks: Uint8Array[] = [];
    for await (const chunk of download(bucket.client(), `${place}/_commit-2`)) chunks.push(chunk);
    const record = Buffer.concat(chunks).toString();
    expect(record).not.toMatch(/owner|secret/);
    await abortUpload(bucket.client(), JSON.parse(record).files[0]);
    await expect(copyToS3(resultOf("new"), url)).rejects.toMatchObject({ code: "output-exists" });
    expect(await visible(url)).toBe("unfinished");
    await copyToS3(resultOf("new"), url, OVERWRITE);
    await crashed.resume();
    expect(await visible(url)).toBe("new");
    expect((await bucket.sizes(place)).filter((name) => name.startsWith("_commit"))).toEqual(
      [1, 2, 3].map((number) => `_commit-${number} 0`),
    );
  });

  it("fails a run whose own upload has expired", async () => {
    const expiring: Link = async (request, send) => {
      const uploadId = request.operation === "completeMultipartUpload" && request["UploadId"];
      if (uploadId) await abortUpload(bucket.client(), { key: request.Key, uploadId });
      return send();
    };
    const url = urlOf(bucket.place());
    await expect(through(expiring, () => copyToS3(resultOf("new"), url))).rejects.toThrow(
      "an upload has expired",
    );
    expect(await visible(url)).toBe("unfinished");
  });

  it("warns only about a server that ignores If-None-Match", async () => {
    const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const url = urlOf(await withOldResult());
    expect(warn).not.toHaveBeenCalled();
    const ignoring: Link = (request, send) =>
      send(isCreation(request) ? { ...request, IfNoneMatch: undefined } : request);
    await through(ignoring, () => copyToS3(resultOf("new"), url, OVERWRITE));
    expect(JSON.stringify(warn.mock.calls)).toContain("QUORATE_S3_UNCONDITIONAL");
    expect(await visible(url)).toBe("new");
  });

  it("stops at an abort before the commit point, and finishes after it", async () => {
    for (const [isStop, run] of [
      [({ operation }: Request) => operation === "uploadPart", "old"],
      [isCreation, "new"],
    ] as const) {
      const place = await withOldResult();
      const stop = new AbortController();
      const copy = await heldAt(isStop, () =>
        copyToS3(resultOf("new"), urlOf(place), { ...OVERWRITE, signal: stop.signal }),
      );
      stop.abort();
      expect(((await copy.resume()) as { code?: string })?.code).toBe(
        run === "old" ? "aborted" : undefined,
      );
      expect(await visible(urlOf(place))).toBe(run);
      expect(await bucket.openUploads(place)).toBe(0);
    }
  });

  it("replaces only a job's output, and never touches a sibling with the same start", async () => {
    const place = bucket.place();
    await bucket.put(
      {
        "out/mine.txt": "mine",
        "out2/other.txt": "other",
        "spark/_SUCCESS": "",
        "spark/part-0": "x",
      },
      place,
    );
    const copy = (name: string) => copyToS3(resultOf("new"), `${urlOf(place)}/${name}`, OVERWRITE);
    await expect(copy("out")).rejects.toThrow("it has no _SUCCESS file");
    await expect(copy("out/mine.txt")).rejects.toThrow("is an object");
    await copy("ou");
    await copy("ou/");
    await copy("spark");
    expect(await visible(`${urlOf(place)}/spark`)).toBe("new");
    expect(await read(`${urlOf(place)}/out*/*`)).toEqual(["mine", "other"]);
    for (const output of [
      "s3://data",
      "s3://data/",
      "s3://data/a/../b",
      "s3://me:its-secret@data/a",
      "/tmp/a",
    ]) {
      const error = await copyToS3(resultOf("new"), output).catch((thrown: Error) => thrown);
      expect(error).toMatchObject({
        code: "invalid-job",
        message: expect.not.stringContaining("its-secret"),
      });
    }
  });

  it("needs permissions only below the prefix, and starts no commit that it may not finish", async () => {
    const place = await withOldResult();
    const copy = (isDenied: (request: Request) => boolean) =>
      through(
        (request, send) =>
          isDenied(request) ? Promise.reject(new S3Error("refused", "denied")) : send(),
        () => copyToS3(resultOf("new"), urlOf(place), OVERWRITE),
      );
    await expect(copy(({ operation }) => operation === "deleteObject")).rejects.toThrow("denied");
    expect(await visible(urlOf(place))).toBe("old");
    await copy(({ Key, Prefix }) => !String(Key ?? Prefix).startsWith(`${place}/`));
    expect(await visible(urlOf(place))).toBe("new");
  });

  it("keeps the result when the local directory is empty or incomplete", async () => {
    const url = urlOf(await withOldResult());
    await expect(copyToS3(directoryWith({}), url, OVERWRITE)).rejects.toThrow(
      "has no _SUCCESS file",
    );
    expect(await visible(url)).toBe("old");
  });

  it("stores files of no, one and several parts unchanged", async () => {
    const url = urlOf(bucket.place());
    const lines = Array.from({ length: 17 }, (_, at) => `${at}`.padEnd(2 ** 20 - 1, "."));
    const files = {
      _SUCCESS: "",
      "a.txt": "",
      "b.txt": `${lines.slice(0, 8).join("\n")}\n`,
      "c.txt": lines.join("\n"),
    };
    await copyToS3(directoryWith(files), url);
    const rows = await recordsOf(textLines(url), 2 ** 25);
    expect(rows.join() === [...lines.slice(0, 8), ...lines].join()).toBe(true);
  });

  describe("by runJob", () => {
    const upper = (path: string, onRecord = () => {}) =>
      defineMapJob({
        name: "upper",
        input: textLines(path),
        map(record, write) {
          onRecord();
          if (record.text() === "bad") throw new Error("it is bad");
          write(record.text().toUpperCase());
        },
        output: textFiles(),
      });

    it("skips the job's own output, and names the bad records after the run", async () => {
      const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
      const place = bucket.place();
      await bucket.put({ "in.txt": "a\nbad\n", "out2/in.txt": "b\n" }, place);
      const options = { output: `${urlOf(place)}/out`, overwrite: true, badRecords: { limit: 1 } };
      await runJob(upper(urlOf(place)), options);
      const result = await runJob(upper(urlOf(place)), options);
      expect(await read(result.output)).toEqual(["A", "B"]);
      expect(
        (await bucket.sizes(`${place}/out`)).filter((name) => name.startsWith("_bad")),
      ).toEqual([expect.stringMatching(/^_bad-records-RUN\.jsonl /)]);
      expect(JSON.stringify(warn.mock.calls)).not.toContain("_bad-records.jsonl");
    });

    it("rejects a server without If-None-Match before it reads a record, and leaves nothing", async () => {
      const place = await withOldResult();
      const before = await bucket.sizes(place);
      const onRecord = vi.fn<() => void>();
      const job = upper(directoryWith({ a: "a" }), onRecord);
      const unsupported = new S3Error("refused", "501", { reason: "NotImplemented" });
      const old: Link = (request, send) =>
        isCreation(request) ? Promise.reject(unsupported) : send();
      for (const write of [
        () => runJob(job, { output: urlOf(place), ...OVERWRITE }),
        () => copyToS3(resultOf("new"), urlOf(place), OVERWRITE),
      ]) {
        await expect(through(old, write)).rejects.toThrow(/not implement If-None-Match.*tool$/);
      }
      expect(onRecord).not.toHaveBeenCalled();
      expect(await bucket.openUploads(place)).toBe(0);
      expect(await bucket.sizes(place)).toEqual(before);
    });

    it("writes an output in which a crashed run has left its probe", async () => {
      const place = bucket.place();
      await bucket.put({ _probe: "" }, place);
      await runJob(upper(directoryWith({ a: "a" })), { output: urlOf(place) });
      expect(await read(urlOf(place))).toEqual(["A"]);
      expect(await bucket.sizes(place)).not.toContain("_probe 0");
    });

    it("rejects an output that it cannot commit before it reads a record", async () => {
      const input = directoryWith({ a: "a" });
      const onRecord = vi.fn<() => void>();
      const run = (output: string) => runJob(upper(input, onRecord), { output });
      await expect(run(urlOf(await withOldResult()))).rejects.toMatchObject({
        code: "output-exists",
      });
      await expect(run("s3://no-bucket/out")).rejects.toThrow("Create the bucket first");
      for (const denied of ["deleteObject", "putObject"]) {
        const denying: Link = (request, send) =>
          request.operation === denied ? Promise.reject(new S3Error("refused", "denied")) : send();
        await expect(through(denying, () => run(urlOf(bucket.place())))).rejects.toThrow("denied");
      }
      useVariables(s3Variables(bucket.server().port, READER));
      await expect(run(urlOf(bucket.place()))).rejects.toThrow("Grant the key permission");
      expect(onRecord).not.toHaveBeenCalled();
    });
  });
});
