import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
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
