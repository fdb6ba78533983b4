import type { StartedServer } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { type S3Options, s3Objects } from "../../src/archive/index.ts";
import { itIsAnObjectStore, text } from "./object-store-contract.ts";
import { createBucket, missing, OWNER, READER, startSeaweedfs } from "@quorate/test-kit/seaweedfs";

describe.skipIf(missing !== "")(`on a real S3 server${missing}`, () => {
  let server: StartedServer;
  let options: S3Options;
  let places = 0;
  beforeAll(async () => {
    server = await startSeaweedfs();
    const endpoint = `http://127.0.0.1:${server.port}`;
    options = { bucket: "backups", endpoint, region: "us-east-1", credentials: OWNER };
    await createBucket(server, "backups");
  });
  afterAll(() => server.stop());

  itIsAnObjectStore(() => s3Objects({ ...options, prefix: `place ${places++}/` }));

  it("lists more objects than a page of S3 has, and none outside the prefix", async () => {
    const objects = s3Objects({ ...options, prefix: "many/" });
    await s3Objects({ ...options, prefix: "many" }).put("-others", text(""));
    const names = Array.from({ length: 1_001 }, (_, at) => `${at % 7}/${at}`);
    const puts = names.values();
    const putter = async (): Promise<void> => {
      for (const name of puts) await objects.put(name, text(""));
    };
    await Promise.all(Array.from({ length: 8 }, putter));
    expect((await objects.list()).map(({ name }) => name)).toEqual(names.toSorted());
  });

  it("signs with the server's time if the local clock is wrong", async () => {
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 86_400_000 });
    onTestFinished(() => void vi.useRealTimers());
    const objects = s3Objects({ ...options, prefix: "tomorrow/" });
    await objects.put("it", text("it"));
    expect(await objects.list()).toEqual([{ name: "it", bytes: 2 }]);
  });

  it.each([
    ["a key without permission", { credentials: READER }, /403 AccessDenied.*Grant the key/],
    [
      "a wrong secret",
      { credentials: { ...OWNER, secretAccessKey: "wrong" } },
      /403 SignatureDoesNotMatch.*Check `secretAccessKey`/,
    ],
  ])("rejects %s, with advice", async (_what, given, message) => {
    const put = s3Objects({ ...options, ...given }).put("it", text("it"));
    await expect(put).rejects.toMatchObject({ code: "refused" });
    await expect(put).rejects.toThrow(message);
  });
});
