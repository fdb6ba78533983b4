import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { s3Variables } from "@quorate/test-kit/seaweedfs";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { textLines } from "../../src/index.ts";
import { recordsOf, useVariables } from "./test-bucket.ts";

/** Serves objects that contain their own key. Only prefixes that start with `allowed` are listed. */
async function serve(keys: string[], allowed = ""): Promise<void> {
  const server = createServer(({ url }, response) => {
    const [path, search] = url!.split("?");
    const prefix = new URLSearchParams(search).get("prefix");
    if (prefix === null) {
      response.setHeader("etag", '"e"').end(decodeURIComponent(path!.slice("/lake/".length)));
    } else if (prefix.startsWith(allowed)) {
      const entries = keys
        .filter((key) => key.startsWith(prefix))
        .map(
          (key) =>
            `<Contents><Key>${key}</Key><ETag>"e"</ETag><Size>${key.length}</Size></Contents>`,
        );
      response.end(`<Result><IsTruncated>false</IsTruncated>${entries.join("")}</Result>`);
    } else response.writeHead(403).end("<Error><Code>AccessDenied</Code></Error>");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close().closeAllConnections();
    vi.unstubAllEnvs();
  });
  useVariables(s3Variables((server.address() as AddressInfo).port));
}

const read = (path: string) => recordsOf(textLines(`s3://lake${path}`));

it.each([
  ["", ["/2030/01.txt", "/top.txt", "2030/02.txt"]],
  ["/", ["/2030/01.txt", "/top.txt", "2030/02.txt"]],
  ["/**/*.txt", ["/2030/01.txt", "/top.txt", "2030/02.txt"]],
  ["//", ["/2030/01.txt", "/top.txt"]],
  ["//*.txt", ["/top.txt"]],
  ["//2030", ["/2030/01.txt"]],
  ["//top.txt", ["/top.txt"]],
])("s3://BUCKET%s includes keys that start with a slash", async (path, keys) => {
  await serve(["/2030/01.txt", "/top.txt", "2030/02.txt"]);
  expect(await read(path)).toEqual(keys);
});

describe("a key that may list only one prefix", () => {
  it.each(["", "/", "/*.txt", "/a*", "/a.txt"])("reads PREFIX%s", async (path) => {
    await serve(["sales/team=a/a.txt", "sales/team=ab/b.txt"], "sales/team=a/");
    expect(await read(`/sales/team=a${path}`)).toEqual(["sales/team=a/a.txt"]);
  });

  it("names the prefix that it may not list", async () => {
    await serve(["sales/team=a/a.txt"], "sales/team=a/");
    await expect(read("/sales/team=*")).rejects.toThrow("lake/sales/team=: 403 AccessDenied");
  });

  it("reads no part of a result whose commit it cannot check", async () => {
    await serve(["sales/team=a/part-00000-r0123456789abcdef.txt"], "sales/team=a/");
    await expect(read("/sales/team=a/")).rejects.toThrow("permission to list the prefix sales/_");
  });
});
