import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { s3Variables } from "@quorate/test-kit/seaweedfs";
import { expect, it, onTestFinished, vi } from "vitest";
import { copyToS3 } from "../../src/index.ts";
import { directoryWith, useVariables } from "./test-bucket.ts";

it("a failed copy reports its own error after 5 s if the removal of its parts hangs", async () => {
  const expiry = new AbortController();
  const timeout = vi.spyOn(AbortSignal, "timeout").mockReturnValue(expiry.signal);
  const server = createServer(({ method, url }, response) => {
    if (method === "DELETE" && url!.includes("uploadId")) expiry.abort();
    else if (method === "PUT")
      response.writeHead(403).end("<Error><Code>AccessDenied</Code></Error>");
    else response.end("<Result><UploadId>upload</UploadId></Result>");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    server.close().closeAllConnections();
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
  });
  useVariables(s3Variables((server.address() as AddressInfo).port));

  const result = directoryWith({ _SUCCESS: "{}", "part-00000.txt": "row" });
  await expect(copyToS3(result, "s3://data/out")).rejects.toMatchObject({
    code: "output-failed",
    message: expect.stringContaining("AccessDenied"),
  });
  expect(timeout.mock.calls).toEqual([[5_000]]);
  expect(expiry.signal.aborted).toBe(true);
});
