import { once } from "node:events";
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { copyToS3, textLines } from "@quorate/mapreduce";
import { clusterJob, type JobPlan } from "@quorate/mapreduce/cluster";
import { s3Variables } from "@quorate/test-kit/seaweedfs";
import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { releases, storedData } from "./releases.ts";

afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

describe.each(releases("job-versions"))("MapReduce of $release", (recording) => {
  const planIn = (stored: string): JobPlan =>
    JSON.parse(readFileSync(join(stored, "plan.json"), "utf8").replaceAll("/STORED", stored));

  it("planned splits that read their file, and reject another one", async () => {
    const stored = await storedData(recording);
    const countLines = async (): Promise<number> => {
      let lines = 0;
      for (const { split } of planIn(stored).splits) {
        const batches = textLines(stored).read(split, { maxRecordBytes: 100 });
        for await (const { count } of batches) lines += count;
      }
      return lines;
    };
    expect(await countLines()).toBe(3_000);
    writeFileSync(join(stored, "input/a.txt"), "other\n".repeat(3_000));
    await expect(countLines()).rejects.toThrow("was replaced");
  });

  it("planned a run that resumes only with the same code", async () => {
    const stored = await storedData(recording);
    const job = clusterJob(join(stored, "job.mjs"), { job: "copy", output: "unused", slots: 1 });
    job.onResume!(planIn(stored));
    appendFileSync(join(stored, "name.mjs"), "// edited");
    expect(() => job.onResume!(planIn(stored))).toThrow("name.mjs is not the version");
  });

  it("left a commit to S3 that the next run finishes", async () => {
    const stored = await storedData(recording);
    const record = readFileSync(join(stored, "record.json"));
    const writes: string[] = [];
    const server = createServer(({ method, url: target }, response) => {
      const url = target!.replace(/[?&]x-id=\w+$/, ""); // The SDK names its operation.
      if (method !== "GET" && method !== "HEAD")
        writes.push(`${method} ${url.replace(/-r[\da-f]{16}/, "-RUN")}`);
      const listing = `<Contents><Key>out/_commit-1</Key><Size>${record.length}</Size></Contents>`;
      const other = `<Result><IsTruncated>false</IsTruncated>${listing}<ETag>"e"</ETag></Result>`;
      response.setHeader("etag", '"e"').end(url === "/data/out/_commit-1" ? record : other);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => server.close().closeAllConnections());
    const variables = s3Variables((server.address() as AddressInfo).port);
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    const empty = join(stored, "empty");
    mkdirSync(empty);
    writeFileSync(join(empty, "_SUCCESS"), "");
    await expect(copyToS3(empty, "s3://data/out")).rejects.toMatchObject({ code: "output-exists" });
    expect(writes).toEqual([
      "DELETE /data/out/_probe",
      "DELETE /data/out/_SUCCESS",
      "POST /data/out/a-RUN.txt?uploadId=upload",
      "DELETE /data/out/old.txt",
      "PUT /data/out/_SUCCESS",
      "PUT /data/out/_commit-1",
    ]);
  });
});
