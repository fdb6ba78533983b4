import { once } from "node:events";
import { inspect } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { objectsAt, s3Objects } from "../../src/archive/index.ts";
import { MIN_PART_BYTES, nextPartBytes } from "@quorate/runtime/s3/internal";
import { patterned, text, textOf } from "./object-store-contract.ts";
import {
  type Responder,
  breaks,
  fails,
  KEY,
  respondWith,
  stored,
  TroubledS3,
} from "./troubled-s3.ts";

let server: TroubledS3;
beforeAll(async () => {
  server = await TroubledS3.start();
});
afterAll(() => server.stop());

describe("a request", () => {
  it.each<[string, Responder]>([
    ["503 SlowDown", fails(503, "SlowDown")],
    ["500 InternalError", fails(500, "InternalError")],
    ["the web page of a proxy", respondWith(502, "<html><hr>Bad gateway</html>")],
    ["429", respondWith(429)],
    ["400 RequestTimeout", fails(400, "RequestTimeout")],
    ["400 BadDigest: damaged on the way", fails(400, "BadDigest")],
    ["a connection that breaks", (response) => void response.destroy()],
  ])("is retried after %s", async (_trouble, respond) => {
    await server.objects([respond, respond, stored]).put("it", text("content"));
    expect(server.seen.map(({ line, body }) => [line, body])).toEqual(
      Array.from({ length: 3 }, () => ["PUT /backups/p/it", "content"]),
    );
  });

  it("is attempted at most ten times, then fails with the server's message", async () => {
    const objects = server.objects([fails(503, "SlowDown", "Please reduce &lt;it&gt;.")]);
    await expect(objects.list()).rejects.toMatchObject({
      code: "unavailable",
      message: "listObjectsV2 backups/p/: 503 SlowDown: Please reduce <it>",
    });
    expect(server.seen).toHaveLength(10);
  });

  it.each([
    [403, "AccessDenied", "", "Grant the key permission"],
    [403, "RequestTimeTooSkewed", "", "Set the clock of this machine"],
    [403, "SignatureDoesNotMatch", "", "Check `secretAccessKey`"],
    [404, "NoSuchBucket", "", "Create the bucket first"],
    [
      400,
      "AuthorizationHeaderMalformed",
      "<Region>eu-west-1</Region>",
      "of the bucket (eu-west-1)",
    ],
    [501, "NotImplemented", "", "Its words"],
  ])("fails immediately after %i %s", async (status, code, more, advice) => {
    const put = server.objects([fails(status, code, "Its words.", more)]).put("it", text(""));
    await expect(put).rejects.toMatchObject({ code: "refused" });
    await expect(put).rejects.toThrow(`putObject backups/p/it: ${status} ${code}: Its words`);
    await expect(put).rejects.toThrow(advice);
    expect(server.seen).toHaveLength(1);
  });

  it("is aborted when the connection is idle for `timeoutMs`", async () => {
    const objects = server.objects([() => {}], { timeoutMs: 20 });
    await expect(objects.list()).rejects.toThrow(" 20 ms");
    await expect(objects.list()).rejects.toMatchObject({ code: "unavailable" });
  });

  it.each([
    [301, "PermanentRedirect", "AWS_REGION"],
    [307, "TemporaryRedirect", "AWS_REGION"],
    [400, "IllegalLocationConstraintException", "AWS_REGION"],
    [400, "ExpiredToken", "AWS_SESSION_TOKEN"],
    [403, "AccessDenied", "AWS_PROFILE"],
    [404, "NoSuchBucket", "AWS_ENDPOINT_URL"],
  ])("of objectsAt names a variable after %i %s", async (status, code, variable) => {
    server.script([fails(status, code, "Its words.", "<Region>eu-west-1</Region>")]);
    const env = {
      AWS_ENDPOINT_URL: server.endpoint,
      AWS_ACCESS_KEY_ID: "a",
      AWS_SECRET_ACCESS_KEY: "b",
    };
    const listing = objectsAt("s3://backups", { env }).list();
    await expect(listing).rejects.toMatchObject({ name: "KvError", code: "refused" });
    await expect(listing).rejects.toThrow(variable);
  });

  it.each<[string, Responder]>([
    ["never answers", () => {}],
    ["stops within the body", (response) => void response.writeHead(200).write("<")],
  ])("ends with the signal's reason if the server %s", async (_what, respond) => {
    const stop = new AbortController();
    const aborting: Responder = (response, request) => {
      respond(response, request);
      response.socket!.write("", () => stop.abort(new Error("enough")));
    };
    const objects = server.objects([aborting], { signal: stop.signal });
    await expect(objects.list()).rejects.toThrow("enough");
    await expect(objects.remove("it")).rejects.toThrow("enough");
    expect(server.seen).toHaveLength(1);
  });

  it("names the endpoint if the server does not speak TLS", async () => {
    const objects = server.objects([stored], {
      endpoint: server.endpoint.replace("http", "https"),
    });
    await expect(objects.list()).rejects.toThrow("Check that `endpoint`");
  });

  it("has the checksum that Object Lock requires, also for an empty object", async () => {
    await server.objects([stored]).put("it", text(""));
    expect(server.seen[0]!.headers["content-md5"]).toBe("1B2M2Y8AsgTpgAmY7PhCfg==");
  });

  it("fetches the credentials for each request, and does not leak them", async () => {
    let asked = 0;
    const credentials = () => Promise.resolve({ ...KEY, sessionToken: `its-token-${asked++}` });
    const respond: Responder = (response, { headers }) => {
      const echo = `<CanonicalRequest>${headers["x-amz-security-token"] as string}</CanonicalRequest>`;
      fails(asked < 3 ? 503 : 403, "Some", "Its words.", echo)(response, server.seen[0]!);
    };
    const error: unknown = await server
      .objects([respond], { credentials })
      .list()
      .catch((thrown: unknown) => thrown);
    const tokens = server.seen.map(({ headers }) => headers["x-amz-security-token"]);
    expect(tokens).toEqual(["its-token-0", "its-token-1", "its-token-2"]);
    const shown = inspect(error, { depth: 9, showHidden: true });
    expect(shown).toContain("Its words");
    expect(shown).not.toMatch(/its-(token|secret)/);
  });
});

describe("a multipart upload", () => {
  const etag = respondWith(200, "", { etag: '"part"' });
  const completed = respondWith(
    200,
    `<CompleteMultipartUploadResult><ETag>"all"</ETag></CompleteMultipartUploadResult>`,
  );
  const COMPLETION = "POST /backups/p/it?uploadId=a%2Fb%2Bc";
  const ABORT = "DELETE /backups/p/it?uploadId=a%2Fb%2Bc";
  const noSuchUpload = fails(404, "NoSuchUpload");

  /** Mimics S3's multipart upload, and responds to completions with `completions` in order. */
  function inParts(completions: Responder[], part: Responder = etag, isStored = true): Responder {
    const left = [...completions];
    return (response, request) => {
      const mark = server.seen[0]!.headers["x-amz-meta-upload"] as string;
      const responders: Record<string, () => Responder> = {
        "POST /backups/p/it?uploads=": () => respondWith(200, "<R><UploadId>a/b+c</UploadId></R>"),
        [COMPLETION]: () => (left.length > 1 ? left.shift()! : left[0]!),
        "HEAD /backups/p/it": () =>
          respondWith(200, "", { "x-amz-meta-upload": isStored ? mark : "another's" }),
        [ABORT]: () => respondWith(204),
      };
      (responders[request.line]?.() ?? part)(response, request);
    };
  }
  const put = (respond: Responder) =>
    server.objects([respond]).put("it", patterned(MIN_PART_BYTES + 1));

  it("succeeds once the server completes it, even after an error with status 200", async () => {
    await put(inParts([fails(200, "InternalError"), completed]));
    expect(server.lines.slice(-2)).toEqual([COMPLETION, COMPLETION]);
    expect(server.seen.at(-1)!.body).toContain(
      "<Part><ETag>&quot;part&quot;</ETag><PartNumber>2</PartNumber></Part></CompleteMultipartUpload>",
    );
    const failing = put(inParts([fails(200, "InternalError")]));
    await expect(failing).rejects.toMatchObject({ code: "unavailable", mayHaveBeenApplied: true });
    await expect(failing).rejects.toThrow("InternalError: Its words");
    expect(server.lines.at(-1)).toBe(ABORT);
  });

  it("succeeds even if the response to its completion was lost", async () => {
    const lost: Responder = (response) => void response.destroy();
    await put(inParts([lost, noSuchUpload]));
    expect(server.lines.at(-1)).toBe("HEAD /backups/p/it");
    const ofAnother = put(inParts([lost, noSuchUpload], etag, false));
    await expect(ofAnother).rejects.toThrow("404 NoSuchUpload");
  });

  it("repeats a completion whose response has no result", async () => {
    await put(inParts([respondWith(200), completed]));
    expect(server.lines.slice(-2)).toEqual([COMPLETION, COMPLETION]);
  });

  it.each([200, 400])("judges a completion by its error code, with status %i", async (status) => {
    await put(inParts([fails(status, "NoSuchUpload")]));
    for (const code of ["InvalidPart", "InvalidPartOrder", "EntityTooSmall"]) {
      await expect(put(inParts([fails(status, code)]))).rejects.toMatchObject({ code: "refused" });
      expect(server.lines.filter((line) => line === COMPLETION)).toHaveLength(1);
    }
  });

  it("is aborted when a part is rejected", async () => {
    await expect(put(inParts([completed], fails(403, "AccessDenied")))).rejects.toMatchObject({
      code: "refused",
    });
    expect(server.lines.at(-1)).toBe(ABORT);
    expect(server.lines).not.toContain(COMPLETION);
  });

  it("has at most four parts in flight", async () => {
    const held: (() => void)[] = [];
    let most = 0;
    const hold: Responder = (response, request) => {
      most = Math.max(
        most,
        held.push(() => etag(response, request)),
      );
      // The remaining parts are sent only when there is capacity.
      if (held.length === 4) for (const respond of held.splice(0)) respond();
    };
    await server.objects([inParts([completed], hold)]).put("it", patterned(8 * MIN_PART_BYTES));
    expect(most).toBe(4);
    expect(server.lines).toHaveLength(10);
  });

  it("fits 2 TB into the limit of 10,000 parts, each below 2 GiB", () => {
    let bytes = 0;
    let largest = 0;
    for (let part = 1; part <= 10_000 && bytes < 2e12; part++) {
      largest = Math.max(largest, nextPartBytes(bytes));
      bytes += nextPartBytes(bytes);
    }
    expect(largest).toBeLessThan(2 ** 31);
    expect(bytes).toBeGreaterThan(2e12);
  });
});

describe("a download", () => {
  const CONTENT = "0123456789";

  it("resumes after a broken connection if the object is unchanged", async () => {
    const responders = [
      breaks(CONTENT, '"a"', 0, 4),
      fails(503, "SlowDown"),
      breaks(CONTENT, '"a"', 4, 6),
    ];
    expect(await textOf(server.objects(responders), "it")).toBe(CONTENT);
    const asked = server.seen.map(({ headers }) => [headers.range, headers["if-match"]]);
    const rest = ["bytes=4-", '"a"'];
    expect(asked).toEqual([[undefined, undefined], rest, rest]);
  });

  it.each<[string, Responder]>([
    ["reports it", fails(412, "PreconditionFailed")],
    ["sends the new one", breaks(CONTENT, '"b"', 4, 6)],
    ["restarts from the beginning", breaks(CONTENT, '"a"', 0, 10)],
  ])("fails if the object was replaced and the server %s", async (_what, respond) => {
    const reading = textOf(server.objects([breaks(CONTENT, '"a"', 0, 4), respond]), "it");
    await expect(reading).rejects.toMatchObject({ code: "refused" });
    await expect(reading).rejects.toThrow(/replaced during the download.*[Rr]ead it again/);
  });

  it("is complete even if the reader pauses past the idle timeout", async () => {
    // Encoding a string of this size would block the event loop past the timeout.
    const content = Buffer.alloc(16 * 1_048_576, "0123456789abcdef");
    let givenUp: Promise<unknown> | undefined;
    const all: Responder = (response, { headers }) => {
      givenUp ??= once(response, "close");
      const from = Number(/\d+/.exec(headers.range ?? "0")![0]);
      breaks(content, '"a"', from, content.length)(response, server.seen[0]!);
    };
    const chunks: Uint8Array[] = [];
    for await (const chunk of server.objects([all], { timeoutMs: 200 }).get("it")) {
      chunks.push(chunk);
      await givenUp;
    }
    expect(Buffer.concat(chunks).equals(content)).toBe(true);
    expect(server.seen.length).toBeGreaterThan(1);
  });

  it("fails if the body stays shorter than its declared length", async () => {
    const responders = [breaks(CONTENT, '"a"', 0, 4), breaks(CONTENT, '"a"', 4, 0)];
    await expect(textOf(server.objects(responders), "it")).rejects.toMatchObject({
      code: "unavailable",
    });
    expect(server.seen).toHaveLength(10);
  });
});

describe("a list", () => {
  const page = (keys: string[], next = "") => {
    const contents = keys.map((key) => `<Contents><Key>${key}</Key><Size>1</Size></Contents>`);
    const more = `<IsTruncated>${next !== ""}</IsTruncated>${next}`;
    return respondWith(
      200,
      `<ListBucketResult><EncodingType>url</EncodingType>${more}${contents.join("")}</ListBucketResult>`,
    );
  };

  it("follows continuation tokens, and decodes names as S3 encodes them", async () => {
    const next = "<NextContinuationToken>a&amp;b+/=</NextContinuationToken>";
    const objects = server.objects([page(["p/", "p/b+c%2Bd%25"], next), page(["p%2F%C3%A4"])]);
    expect(await objects.list()).toEqual([
      { name: "b c+d%", bytes: 1 },
      { name: "ä", bytes: 1 },
    ]);
    expect(server.lines).toEqual([
      "GET /backups/?encoding-type=url&list-type=2&prefix=p%2F",
      "GET /backups/?continuation-token=a%26b%2B%2F%3D&encoding-type=url&list-type=2&prefix=p%2F",
    ]);
  });

  it("is repeated if its XML is cut off, and never taken as complete", async () => {
    const start = "<ListBucketResult><IsTruncated>false</IsTruncated>";
    const entry = "<Contents><Key>p/a</Key><Size>1</Size></Contents>";
    for (const end of ["", "<Contents><Ke"]) {
      const cutOff = respondWith(200, start + entry + end);
      expect(await server.objects([cutOff, page(["p/a", "p/b"])]).list()).toHaveLength(2);
      await expect(server.objects([cutOff]).list()).rejects.toMatchObject({ code: "unavailable" });
    }
  });

  it.each([
    ["has no end", page([], "<NextContinuationToken>same</NextContinuationToken>")],
    ["breaks off", page([], " ")],
    ["is a web page", respondWith(200, "<html></html>")],
  ])("fails rather than miss objects when it %s", async (_what, respond) => {
    await expect(server.objects([respond]).list()).rejects.toMatchObject({ code: "refused" });
  });
});

it("invalid options and names are rejected before any request, without revealing secrets", async () => {
  const options = { bucket: "b", region: "r", endpoint: "http://127.0.0.1:1", credentials: KEY };
  for (const wrong of [
    { bucket: "a/b" },
    { bucket: "" },
    { bucket: undefined as never },
    { region: "" },
    { timeoutMs: 0 },
    { endpoint: "127.0.0.1:9000" },
    { endpoint: "http://me:its-secret@127.0.0.1" },
    { endpoint: "http://:its-secret@127.0.0.1" },
    { credentials: "me:its-secret" as never },
  ]) {
    expect(() => s3Objects({ ...options, ...wrong })).not.toThrow("its-secret");
    expect(() => s3Objects({ ...options, ...wrong })).toThrow(
      expect.objectContaining({ code: "invalid-option" }),
    );
  }
  const objects = server.objects([stored]);
  for (const name of ["", "a/../b", ".", "\ud800", "ä".repeat(512)]) {
    await expect(objects.put(name, text(""))).rejects.toMatchObject({ code: "invalid-option" });
  }
  const credentials = { ...KEY, secretAccessKey: "its-secret\n" };
  const put = server.objects([stored], { credentials }).put("it", text(""));
  await expect(put).rejects.toThrow("credentials.secretAccessKey must be a string of printable");
  await expect(put).rejects.not.toThrow("its-secret");
  expect(server.seen).toEqual([]);
});
