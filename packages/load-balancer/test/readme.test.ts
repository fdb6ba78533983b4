import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type RequestListener, type Server } from "node:http";
import { describe, expect, it, onTestFinished } from "vitest";
import { createLoadBalancer } from "../src/index.ts";

type Run = (...values: readonly unknown[]) => Promise<void>;
const AsyncFunction = (async () => {}).constructor as new (...source: readonly string[]) => Run;

/** Runs the first example with server c responding with `status`, and returns what it prints. */
async function runFirstExample(status: number): Promise<unknown> {
  const readme = readFileSync(new URL("../README.md", import.meta.url), "utf8");
  const [, code = ""] = /^```ts\n(.*?)^```/ms.exec(readme) ?? [];
  const source = code
    .replaceAll(/^import .*$| as AddressInfo/gm, "")
    .replace("500 : 200", `${status} : 200`);
  expect(source).toContain(`${status} : 200`);
  let printed: unknown;
  const responses: Response[] = [];
  const scope = {
    fetch: async (url: string, init: RequestInit): Promise<Response> => {
      const response = await fetch(url, init);
      responses.push(response);
      return response;
    },
    once,
    createServer: (listener: RequestListener): Server => {
      const server = createServer(listener);
      onTestFinished(() => server.close().closeAllConnections());
      return server;
    },
    createLoadBalancer,
    console: { log: (value: unknown) => (printed = value) },
  };
  await new AsyncFunction(...Object.keys(scope), source)(...Object.values(scope));
  expect(responses.filter(({ bodyUsed }) => !bodyUsed)).toEqual([]);
  return printed;
}

describe("the README's first example", () => {
  it.each([500, 503])(
    "reads every body, and retries status %i on another server",
    async (status) => {
      expect(String(await runFirstExample(status))).toMatch(/^[ab],[ab],[ab],[ab]$/);
    },
  );

  it("does not retry a 404", async () => {
    expect(await runFirstExample(404)).toContain("c");
  });
});
