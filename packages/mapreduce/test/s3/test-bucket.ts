import { AsyncLocalStorage } from "node:async_hooks";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { listObjects, putObject, S3Bucket } from "@quorate/runtime/s3/internal";
import {
  createBucket,
  ownerClient,
  s3Variables,
  startSeaweedfs,
} from "@quorate/test-kit/seaweedfs";
import { afterAll, afterEach, beforeAll, beforeEach, onTestFinished, vi } from "vitest";
import type { Input } from "../../src/index.ts";

/** The SDK's input, with the name of its method. */
export interface Request {
  readonly operation: Parameters<S3Bucket["send"]>[0];
  readonly Key?: string;
  readonly [member: string]: unknown;
}
/** Decides how one request is sent. */
export type Link = <T>(request: Request, send: (changed?: Request) => Promise<T>) => Promise<T>;

const links = new AsyncLocalStorage<Link>();

/** Sends the requests that `run` makes in this thread through `link`. */
export function through<T>(link: Link, run: () => T): T {
  return links.run(link, run);
}

/** The bucket `data` of a SeaweedFS server, which the environment points to. */
export function testBucket() {
  let server: Awaited<ReturnType<typeof startSeaweedfs>>;
  let bucket: S3Bucket;
  let places = 0;
  beforeAll(async () => {
    server = await startSeaweedfs();
    bucket = await createBucket(server, "data");
  });
  afterAll(() => server.stop());
  beforeEach(() => {
    useVariables(s3Variables(server.port));
    const original = S3Bucket.prototype["send"];
    vi.spyOn(S3Bucket.prototype, "send").mockImplementation(function (
      this: S3Bucket,
      operation,
      input,
    ) {
      const request = { ...input, operation };
      const send = (changed = request) => original.call(this, operation, changed);
      return links.getStore()?.(request, send) ?? send();
    });
  });
  afterEach(() => {
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
  });
  return {
    server: () => server,
    client: () => bucket,
    /** An unused prefix. */
    place: () => `place-${places++}-x`,
    async put(objects: Record<string, string | Uint8Array>, prefix: string) {
      for (const [name, content] of Object.entries(objects)) {
        await putObject(bucket, `${prefix}/${name}`, Buffer.from(content));
      }
    },
    /** The size of each object below a prefix, by its name without the run's ID. */
    async sizes(prefix: string) {
      const objects = await listObjects(bucket, `${prefix}/`);
      return objects
        .filter(({ key }) => !key.endsWith("/"))
        .map(
          ({ key, bytes }) =>
            `${key.slice(prefix.length + 1).replace(/-r[\da-f]{16}/, "-RUN")} ${bytes}`,
        );
    },
    async openUploads(prefix: string) {
      const { Uploads = [] } = await (
        await ownerClient(server)
      ).listMultipartUploads({ Bucket: "data" });
      return Uploads.filter(({ Key }) => Key!.includes(`${prefix}/`)).length;
    },
  };
}

export function useVariables(variables: Record<string, string>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

export function directoryWith(files: Record<string, string | Uint8Array>): string {
  const directory = mkdtempSync(join(tmpdir(), "quorate-s3-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
  return directory;
}

/** Reads every split after sending it through JSON, as a worker does. */
export async function recordsOf(input: Input, splitBytes = 2 ** 20): Promise<string[]> {
  const records: string[] = [];
  for (const split of JSON.parse(JSON.stringify(await input.splits({ splitBytes })))) {
    for await (const { bytes, starts, ends, count } of input.read(split, {
      maxRecordBytes: 2 ** 22,
    })) {
      for (let at = 0; at < count; at++) {
        records.push(Buffer.from(bytes.subarray(starts[at], ends[at])).toString());
      }
    }
  }
  return records;
}
