import { createHash } from "node:crypto";
import { expect, it } from "vitest";
import { signedHeaders } from "../../src/s3/signature.ts";

/**
 * From the examples in "Signature Calculations for the Authorization Header", Amazon S3 API
 * Reference.
 */
const EXAMPLE_KEY = {
  accessKeyId: "AKIAIOSFODNN7EXAMPLE",
  secretAccessKey: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
};

it.each([
  {
    example: "GET Object",
    method: "GET",
    target: "/test.txt",
    body: "",
    headers: { range: "bytes=0-9" },
    signed: "host;range;x-amz-content-sha256;x-amz-date",
    signature: "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41",
  },
  {
    example: "PUT Object",
    method: "PUT",
    target: "/test%24file.text",
    body: "Welcome to Amazon S3.",
    headers: {
      date: "Fri, 24 May 2013 00:00:00 GMT",
      "x-amz-storage-class": "REDUCED_REDUNDANCY",
    },
    signed: "date;host;x-amz-content-sha256;x-amz-date;x-amz-storage-class",
    signature: "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd",
  },
  {
    example: "GET Bucket Lifecycle",
    method: "GET",
    target: "/?lifecycle=",
    body: "",
    headers: {},
    signed: "host;x-amz-content-sha256;x-amz-date",
    signature: "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543",
  },
  {
    example: "Get Bucket (List Objects)",
    method: "GET",
    target: "/?max-keys=2&prefix=J",
    body: "",
    headers: {},
    signed: "host;x-amz-content-sha256;x-amz-date",
    signature: "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7",
  },
])(
  "matches the signature of AWS's example $example",
  ({ method, target, headers, body, signed, signature }) => {
    const url = new URL(target, "https://examplebucket.s3.amazonaws.com");
    const sha256 = createHash("sha256").update(body).digest("hex");
    const atMs = Date.UTC(2013, 4, 24);
    const all = signedHeaders({ method, url, headers, sha256 }, EXAMPLE_KEY, "us-east-1", atMs);
    const credential = "AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request";
    expect(all["authorization"]).toBe(
      `AWS4-HMAC-SHA256 Credential=${credential}, SignedHeaders=${signed}, Signature=${signature}`,
    );
  },
);
