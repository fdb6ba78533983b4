import { createServer } from "node:http";
import { connect, type Socket } from "node:net";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { routeUpgrades } from "../../src/http/index.ts";
import { listen, proxied, rawResponse, rawServer } from "./proxied.ts";

type Field = readonly [name: string, value: string];

const END = "\r\n\r\n";
/** Names that Node.js or undici treat specially, and some that they do not. */
const NAMES = ["Content-Disposition", "Content-Type", "Set-Cookie", "Vary", "Location", "X-Name"];
const REQUEST_NAMES = [...NAMES, "Cookie", "Authorization"];
const RESPONSE_NAMES = [...NAMES, "Link", "Expect"];
const COMPARED = [...REQUEST_NAMES, ...RESPONSE_NAMES, "Content-Length"].map((name) =>
  name.toLowerCase(),
);

/** Each character stands for one byte. */
const value = fc.oneof(
  fc
    .constantFrom("отчёт.pdf", "上海.pdf", "voilà", "a,\t b", "")
    .map((text) => Buffer.from(text).toString("latin1")),
  fc
    .array(fc.integer({ min: 0x21, max: 0xff }).filter((byte) => byte !== 0x7f))
    .map((bytes) => String.fromCharCode(...bytes)),
);
const field = (names: readonly string[]) => fc.tuple(fc.constantFrom(...names), value);
const exchanges = fc.record({
  request: fc.uniqueArray(field(REQUEST_NAMES), { selector: ([name]) => name }),
  upload: fc.constantFrom("", "body"),
  hints: fc.array(field(RESPONSE_NAMES)),
  response: fc.array(field(RESPONSE_NAMES)),
  trailers: fc.array(field(["Content-Disposition", "X-Name"])),
  framingAt: fc.nat(5),
  isBodyLate: fc.boolean(),
  middleware: fc.constantFrom("none", "length", "hooks"),
});

const FORMS = {
  "a length": { status: 200, framing: ["Content-Length", "4"] },
  "chunks and trailers": { status: 200, framing: ["Transfer-Encoding", "chunked"] },
  HEAD: { status: 200, framing: ["Content-Length", "4"] },
  "an upgrade": { status: 101, framing: ["Upgrade", "websocket"] },
} as const;

const lines = (fields: readonly Field[]): string =>
  fields.map(([name, text]) => `${name}: ${text}\r\n`).join("");

/** By head or trailer section, the values of each header. Hooks use `Headers`, which joins them. */
function sections(message: string, joins: boolean): Record<string, string[]>[] {
  return message.split(END).map((section) => {
    const fields: Record<string, string[]> = {};
    for (const [, spelling, text] of section.matchAll(/\r\n([\w-]+): ([^\r]*)/g)) {
      const name = spelling.toLowerCase();
      if (!COMPARED.includes(name)) continue;
      const values = [...(fields[name] ?? []), text];
      fields[name] = joins && name !== "set-cookie" ? [values.join(", ")] : values;
    }
    return fields;
  });
}

it.each(Object.entries(FORMS))(
  "with %s, both sides receive the same header bytes as without the proxy, in any order",
  async (form, { status, framing }) => {
    let respond: (socket: Socket) => void;
    const endpoint = await rawServer((socket) => respond(socket));
    const plain = await proxied([endpoint.port]);
    const hooked = await proxied([endpoint.port], { rewriteRequest() {}, rewriteResponse() {} });
    const withLength = createServer((request, response) =>
      plain.proxy(request, response.setHeader("Content-Length", 2)),
    );
    routeUpgrades(withLength);
    const ports = {
      none: plain.front.port,
      hooks: hooked.front.port,
      length: await listen(withLength),
    };

    const property = fc.property(exchanges, async (exchange) => {
      const { request, hints, response, trailers, framingAt, isBodyLate, middleware } = exchange;
      const isUpgrade = status === 101;
      const upload = isUpgrade || form === "HEAD" ? "" : exchange.upload;
      const method = form === "HEAD" ? form : upload ? "POST" : "GET";
      const sent: Field[] = [...request];
      if (upload) sent.splice(framingAt, 0, ["Content-Length", `${upload.length}`]);
      if (isUpgrade) sent.splice(framingAt, 0, framing);
      const connection = `Connection: ${isUpgrade ? "upgrade" : "close"}${END}`;
      const heads =
        (hints.length > 0 ? `HTTP/1.1 103 Early Hints\r\n${lines(hints)}\r\n` : "") +
        `HTTP/1.1 ${status} OK\r\n${lines(response.toSpliced(framingAt, 0, [...framing]))}${connection}`;
      const content = form === "HEAD" ? "" : "body";
      const body = framing[1] === "chunked" ? `4\r\nbody\r\n0\r\n${lines(trailers)}\r\n` : content;

      const observe = async (port: number) => {
        let waiting: Socket | undefined;
        respond = (socket) => {
          if (isBodyLate) (waiting = socket).write(heads, "latin1");
          else socket.end(heads + body, "latin1");
        };
        const client = connect(port, "127.0.0.1").setEncoding("latin1");
        const start = `${method} / HTTP/1.1\r\nHost: x\r\nTE: trailers\r\n`;
        client.write(start + lines(sent) + connection + upload, "latin1");
        let received = "";
        for await (const chunk of client) {
          received += chunk;
          if (received.split(END).length < heads.split(END).length) continue;
          waiting?.end(body, "latin1");
          waiting = undefined;
        }
        return [endpoint.received.pop()!, received].map((message) =>
          sections(message, middleware === "hooks"),
        );
      };
      expect(await observe(ports[middleware])).toEqual(await observe(endpoint.port));
    });
    await fc.assert(property, { numRuns: 60 });
  },
);

it("an endpoint receives a repeated request header only as the value that a guard saw", async () => {
  const endpoint = await rawServer((socket) => socket.end(`HTTP/1.1 204 OK${END}`));
  const { front } = await proxied([endpoint.port]);
  const sent = ["X-Name", "Authorization"].map((name) => `${name}: a\r\n${name}: b\r\n`).join("");
  await rawResponse(front.port, `GET / HTTP/1.1\r\nHost: x\r\n${sent}Connection: close${END}`);
  const [head] = sections(endpoint.received[0]!, false);
  expect(head).toEqual({ "x-name": ["a, b"], authorization: ["a"] });
});
