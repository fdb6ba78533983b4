import { once } from "node:events";
import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { systemClock, systemRandom } from "../../src/index.ts";
import { bucketIn, listObjects, S3Bucket } from "../../src/s3/index.ts";

const KEYS = { AWS_ACCESS_KEY_ID: "its-id", AWS_SECRET_ACCESS_KEY: "its-secret" };
const loadSdk = () => import("@aws-sdk/client-s3");

/** A bucket whose server names the next of `regions` for each request, and then lists nothing. */
async function redirecting(...regions: string[]) {
  const seen: string[] = [];
  const server = createServer(({ headers }, response) => {
    seen.push(headers.authorization!.split("/")[2]!);
    const region = regions.shift();
    if (region) response.writeHead(301, { "x-amz-bucket-region": region });
    response.end(region ? "" : "<Result><IsTruncated>false</IsTruncated></Result>");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const options = bucketIn({ ...KEYS, AWS_ENDPOINT_URL: endpoint }, "shop", loadSdk);
  const bucket = new S3Bucket({ ...options, followsRegion: true }, systemClock, systemRandom);
  return { bucket, seen };
}

it("only a bucket without an endpoint can move to another region", () => {
  expect(bucketIn(KEYS, "shop", loadSdk).followsRegion).toBe(true);
  const env = { ...KEYS, AWS_ENDPOINT_URL: "http://127.0.0.1:1" };
  expect(bucketIn(env, "shop", loadSdk).followsRegion).toBe(false);
});

it("requests follow a bucket to its region, and stay there", async () => {
  const { bucket, seen } = await redirecting("eu-west-1");
  await listObjects(bucket.until(undefined), "");
  await listObjects(bucket, "");
  expect(seen).toEqual(["us-east-1", "eu-west-1", "eu-west-1"]);
});

it.each([
  ["redirects twice", ["eu-west-1", "eu-west-2"]],
  ["names something that is not a region", ["example.com/"]],
])("a request fails with advice if the server %s", async (_what, regions) => {
  const { bucket, seen } = await redirecting(...regions);
  await expect(listObjects(bucket, "")).rejects.toThrow("Set AWS_REGION");
  expect(seen).toHaveLength(regions.length);
});

it("the first request names the package to install if the SDK is missing", async () => {
  const env = { ...KEYS, AWS_ENDPOINT_URL: "http://127.0.0.1:1" };
  const options = bucketIn(env, "shop", () => Promise.reject(new Error("not found")));
  const bucket = new S3Bucket(options, systemClock, systemRandom);
  await expect(listObjects(bucket, "")).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringContaining("npm install @aws-sdk/client-s3"),
  });
});

const LISTING = "<Result><IsTruncated>false</IsTruncated></Result>";
const failure = (code) => `<Error><Code>${code}</Code><Message>no</Message></Error>`;
const noDelays = { next: () => 0 };

/** A server that sends `first` once, and then `body`. */
async function responding(body, first) {
  const regions = [];
  const server = createServer((request, response) => {
    const [status, text] = (regions.length === 0 && first) || [200, body];
    regions.push(request.headers.authorization.split("/")[2]);
    request.resume().on("end", () => response.writeHead(status).end(text));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return { regions, endpoint: `http://127.0.0.1:${server.address().port}` };
}

it.each([
  [408, ""],
  [429, ""],
  [400, failure("RequestTimeout")],
  [400, failure("ThrottlingException")],
  [400, failure("RequestLimitExceeded")],
  [200, failure("InternalError")],
  [200, `${failure("InternalError")}\n`],
])("a completion is retried after status %i with %j", async (...first) => {
  const { regions, endpoint } = await responding("<Result><ETag>e</ETag></Result>", first);
  const options = bucketIn({ ...KEYS, AWS_ENDPOINT_URL: endpoint }, "shop", loadSdk);
  const bucket = new S3Bucket(options, systemClock, noDelays);
  const input = { Key: "k", UploadId: "u", MultipartUpload: { Parts: [] } };
  expect(await bucket.send("completeMultipartUpload", input)).toMatchObject({ ETag: "e" });
  expect(regions).toHaveLength(2);
});

it.each([
  ["region = eu-central-1", {}, "eu-central-1"],
  ["region = eu-central-1", { AWS_REGION: "ap-south-1" }, "ap-south-1"],
  ["", {}, "us-east-1"],
])(
  "a profile with %j and the variables %j give its endpoint and %s",
  async (line, variables, region) => {
    const { regions, endpoint } = await responding(LISTING);
    using directory = mkdtempDisposableSync(join(tmpdir(), "quorate-profile-"));
    const path = join(directory.path, "config");
    writeFileSync(path, `[profile reports]\nendpoint_url = ${endpoint}\n${line}\n`);
    const env = { ...KEYS, AWS_CONFIG_FILE: path, AWS_PROFILE: "reports", ...variables };
    for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    // Without this check, a fault would send the request to Amazon.
    const guarded = async () => {
      const { S3 } = await loadSdk();
      class LocalS3 extends S3 {
        constructor(config) {
          super(config);
          const check = (next) => (args) => (
            expect(args.request.hostname).toBe("127.0.0.1"),
            next(args)
          );
          this.middlewareStack.add(check, { step: "build" });
        }
      }
      return { S3: LocalS3 };
    };
    await listObjects(new S3Bucket(bucketIn(env, "shop", guarded), systemClock, systemRandom), "");
    expect(regions).toEqual([region]);
  },
);
