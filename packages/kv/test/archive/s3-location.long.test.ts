import { execFile } from "node:child_process";
import dns from "node:dns";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from "vitest";
import { objectsAt } from "../../src/archive/index.ts";
import { isPathStyle } from "@quorate/runtime/s3/internal";
import { KEY, respondWith, TroubledS3 } from "./troubled-s3.ts";

const EMPTY_LISTING = respondWith(200, "<Result><IsTruncated>false</IsTruncated></Result>");
const KEYS = { AWS_ACCESS_KEY_ID: KEY.accessKeyId, AWS_SECRET_ACCESS_KEY: KEY.secretAccessKey };

let server: TroubledS3;
beforeAll(async () => {
  server = await TroubledS3.start();
});
afterAll(() => server.stop());
afterEach(() => void vi.restoreAllMocks());

describe("objectsAt", () => {
  it.each([
    ["s3://shop", ""],
    ["s3://shop/", ""],
    ["s3://shop/a/b", "a%2Fb%2F"],
    ["S3://shop/a/b/", "a%2Fb%2F"],
    ["s3://shop//", "%2F"],
  ])("lists %s with the prefix '%s'", async (location, prefix) => {
    server.script([EMPTY_LISTING]);
    const env = { ...KEYS, AWS_ENDPOINT_URL: server.endpoint, AWS_DEFAULT_REGION: "north" };
    await objectsAt(location, { env }).list();
    expect(server.lines).toEqual([`GET /shop/?encoding-type=url&list-type=2&prefix=${prefix}`]);
    expect(server.seen[0]!.headers.authorization).toContain("/north/s3/");
  });

  it("rejects other schemes, a missing bucket, half an access key and unknown addressing", () => {
    const env = { ...KEYS, AWS_ENDPOINT_URL: server.endpoint };
    for (const [location, changes, message] of [
      ["gs://shop", {}, "unsupported location gs://"],
      ["s3:///a", {}, "bucket must be"],
      ["s3://shop", { AWS_ACCESS_KEY_ID: "" }, "AWS_ACCESS_KEY_ID is not set"],
      ["s3://shop", { QUORATE_S3_ADDRESSING: "dns" }, "QUORATE_S3_ADDRESSING must be"],
      ["s3://shop", { QUORATE_S3_ADDRESSING: "virtual-hosted" }, "not an IP address"],
    ] as const) {
      expect(() => objectsAt(location, { env: { ...env, ...changes } })).toThrow(message);
    }
  });
});

describe("addressing", () => {
  it.each([
    ["https://s3.eu-central-1.amazonaws.com", true],
    ["http://backups.internal:8333/s3/", true],
    ["https://oss-cn-hangzhou.aliyuncs.com", false],
    ["https://cos.ap-guangzhou.myqcloud.com", false],
  ])("by default, whether a bucket at %s is in the path is %s", (endpoint, isInPath) => {
    expect(isPathStyle("shop", endpoint, undefined)).toBe(isInPath);
  });

  it.each(["/s3", "/s3/"])("requests stay below the endpoint's path %s", async (path) => {
    await server.objects([respondWith(204)], { endpoint: server.endpoint + path }).remove("a");
    expect(server.lines).toEqual(["DELETE /s3/backups/p/a"]);
  });

  it("virtual-hosted requests name the bucket in the host and not in the path", async () => {
    // No name server is queried.
    const { lookup } = dns;
    const toLoopback = (_host: string, options: dns.LookupAllOptions, done: () => void): void =>
      lookup("127.0.0.1", options, done);
    vi.spyOn(dns, "lookup").mockImplementation(toLoopback as never);
    const host = `localhost:${new URL(server.endpoint).port}`;
    const options = { endpoint: `http://${host}`, addressing: "virtual-hosted" } as const;
    await server.objects([respondWith(204)], { ...options, prefix: "/" }).remove("a");
    expect(server.seen).toMatchObject([
      { line: "DELETE //a", headers: { host: `backups.${host}` } },
    ]);
  });
});

describe("AWS's credential provider", () => {
  const directory = mkdtempSync(join(tmpdir(), "aws-profile-"));
  afterAll(() => rmSync(directory, { recursive: true }));

  /** Lists a bucket from a process that sees only dummy credentials and no metadata service. */
  async function listWith(variables: Record<string, string>): Promise<string | undefined> {
    server.script([EMPTY_LISTING]);
    const module = JSON.stringify(new URL("../../src/archive/s3-objects.ts", import.meta.url));
    const options = JSON.stringify({ bucket: "b", region: "r", endpoint: server.endpoint });
    const program = `const { s3Objects } = await import(${module}); await s3Objects(${options}).list();`;
    const env = { HOME: directory, AWS_EC2_METADATA_DISABLED: "true", ...variables };
    const file = join(directory, "list.mjs");
    writeFileSync(file, program);
    await promisify(execFile)(process.execPath, [file], { env });
    return server.seen[0]?.headers.authorization;
  }

  it("reads the environment if no credentials are passed", async () => {
    expect(await listWith(KEYS)).toContain(`Credential=${KEY.accessKeyId}/`);
  });

  it("reads a profile", async () => {
    const file = join(directory, "credentials");
    writeFileSync(file, "[shop]\naws_access_key_id=dummy-id\naws_secret_access_key=dummy\n");
    const variables = { AWS_PROFILE: "shop", AWS_SHARED_CREDENTIALS_FILE: file };
    expect(await listWith(variables)).toContain("Credential=dummy-id/");
  });
});
