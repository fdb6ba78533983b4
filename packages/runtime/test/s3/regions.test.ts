import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { systemClock, systemRandom } from "../../src/index.ts";
import { bucketIn, listObjects, S3Bucket } from "../../src/s3/index.ts";

const KEYS = { AWS_ACCESS_KEY_ID: "its-id", AWS_SECRET_ACCESS_KEY: "its-secret" };
const noProvider = () => Promise.reject(new Error("unused"));

/** A bucket whose server names the next of `regions` for each request, and then lists nothing. */
async function redirecting(...regions: string[]) {
  const seen: string[] = [];
  const server = createServer(({ url, headers }, response) => {
    seen.push(`${url!.split("/")[1]} signed for ${headers.authorization!.split("/")[2]}`);
    const region = regions.shift();
    if (region) response.writeHead(301, { "x-amz-bucket-region": region });
    response.end(region ? "" : "<IsTruncated>false</IsTruncated>");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  const urlIn = (region: string) => new URL(`http://127.0.0.1:${port}/${region}/`);
  const options = { ...bucketIn(KEYS, "shop", noProvider), url: urlIn("us-east-1"), urlIn };
  return { bucket: new S3Bucket(options, systemClock, systemRandom), seen };
}

it("only a bucket without an endpoint can move to another region", () => {
  expect(bucketIn(KEYS, "shop", noProvider).urlIn!("cn-north-1").href).toBe(
    "https://s3.cn-north-1.amazonaws.com.cn/shop/",
  );
  const env = { ...KEYS, AWS_ENDPOINT_URL: "http://127.0.0.1:1" };
  expect(bucketIn(env, "shop", noProvider).urlIn).toBeUndefined();
});

it("requests follow a bucket to its region, and stay there", async () => {
  const { bucket, seen } = await redirecting("eu-west-1");
  await listObjects(bucket.until(undefined), "");
  await listObjects(bucket, "");
  const moved = "eu-west-1 signed for eu-west-1";
  expect(seen).toEqual(["us-east-1 signed for us-east-1", moved, moved]);
});

it.each([
  ["redirects twice", ["eu-west-1", "eu-west-2"]],
  ["names something that is not a region", ["example.com/"]],
])("a request fails with advice if the server %s", async (_what, regions) => {
  const { bucket, seen } = await redirecting(...regions);
  await expect(listObjects(bucket, "")).rejects.toThrow("Set AWS_REGION");
  expect(seen).toHaveLength(regions.length);
});
