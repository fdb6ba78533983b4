import { createServer, type IncomingMessage } from "node:http";
import { request } from "undici";
import { expect, it, onTestFinished } from "vitest";
import { startChild } from "../../bench/support/child.ts";
import { listen, rawResponse, SWITCHED, UPGRADE } from "./proxied.ts";

const CLIENT_SPAN = "00f067aa0ba902b7";
const traceId = (path: string): string => Buffer.from(path).toString("hex").padStart(32, "0");
const traceparent = (path: string): string => `00-${traceId(path)}-${CLIENT_SPAN}-01`;

it("with OpenTelemetry, every attempt carries one traceparent, in its own trace", async () => {
  const attempts: IncomingMessage[] = [];
  const endpoint = (status: number): Promise<number> =>
    listen(
      createServer((incoming, response) => {
        attempts.push(incoming);
        response.writeHead(status).end();
      }).on("upgrade", (incoming, socket) => {
        attempts.push(incoming);
        socket.end(SWITCHED);
      }),
    );
  // Instrumentation is global, so the proxy runs in a child process.
  const ports = [await endpoint(503), await endpoint(200)].map(String);
  const proxy = await startChild(new URL("traced-proxy.ts", import.meta.url).href, ports);
  onTestFinished(() => proxy.stop());

  const paths = ["/untraced", ...Array.from({ length: 20 }, (_, at) => `/${at}`)];
  const responses = paths.map(async (path) => {
    const headers = { traceparent: traceparent(path), tracestate: "a=1", baggage: "b=2" };
    return (await request(`http://127.0.0.1:${proxy.port}${path}`, { headers })).statusCode;
  });
  expect(new Set(await Promise.all(responses))).toEqual(new Set([200]));
  const lines = `traceparent: ${traceparent("/live")}\r\ntracestate: a=1\r\nbaggage: b=2\r\nHost`;
  await rawResponse(proxy.port, UPGRADE.replace("Host", lines));

  expect(attempts).toHaveLength(2 * paths.length + 1);
  for (const { url = "", headersDistinct } of attempts) {
    // The parent is the proxy's span, unless the instrumentation skipped the request.
    const span = url === "/untraced" ? CLIENT_SPAN : `(?!${CLIENT_SPAN})[\\da-f]{16}`;
    expect({ ...headersDistinct }).toMatchObject({
      traceparent: [expect.stringMatching(`^00-${traceId(url)}-${span}-01$`)],
      tracestate: ["a=1"],
      baggage: ["b=2"],
    });
  }
});
