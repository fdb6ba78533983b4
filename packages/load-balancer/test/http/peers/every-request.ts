import { finalResponses, responsesAndRequests, type Case, OK } from "./case.ts";
import type { ClientScript, Observed } from "./client.ts";
import type { Reaction } from "./endpoint.ts";

const METHODS = ["GET", "HEAD", "OPTIONS", "PUT", "DELETE", "POST", "PATCH"] as const;
type Method = (typeof METHODS)[number];
const READS: readonly Method[] = ["GET", "HEAD", "OPTIONS"];

/** The header lines and the encoded body of each kind of body. */
const BODIES = {
  "no body": ["", ""],
  "empty body": ["Content-Length: 0\r\n", ""],
  body: ["Content-Length: 5\r\n", "hello"],
  "chunked body": ["Transfer-Encoding: chunked\r\n", "2\r\nhe\r\n3\r\nllo\r\n0\r\n\r\n"],
} as const;

/** A scenario that runs with every method and every kind of body. */
interface Scenario {
  readonly title: string;
  readonly reaction: Reaction;
  /** @default all */
  readonly methods?: readonly Method[];
  readonly summarize?: (observed: Observed) => string;
  /** Returns the expected summary. `text` is the request body. */
  readonly expected: (method: Method, text: string) => string;
  /**
   * The client's behavior.
   *
   * - `twice`: pipelines the request twice.
   * - `waiting`: waits for 100 Continue before it sends the body.
   * - `partly`: sends only part of the body.
   * - `leaving`: disconnects before the response.
   */
  readonly behavior?: readonly ("twice" | "waiting" | "partly" | "leaving")[];
}

const ok = (method: Method): string => (method === "HEAD" ? "200" : "200 ok");

const SCENARIOS: readonly Scenario[] = [
  {
    title: "RFC 9112 §6.2: a request and a response of known length are forwarded intact",
    reaction: { response: OK },
    summarize: responsesAndRequests,
    expected: (method, text) => `${ok(method)} to ${method}${text && ` ${text}`}`,
  },
  {
    title: "RFC 9110 §10.1.1: a client that waits for 100 Continue receives it",
    reaction: { response: OK },
    behavior: ["waiting"],
    summarize: responsesAndRequests,
    expected: (method, text) => `${ok(method)} to ${method} ${text}`,
  },
  {
    title: "RFC 9112 §9.3.2: pipelined requests get their responses in order",
    reaction: { response: OK },
    behavior: ["twice"],
    expected: (method) => `${ok(method)}, ${ok(method)}`,
  },
  {
    title: "RFC 9112 §7.1: a chunked response is forwarded",
    reaction: {
      response:
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\no\r\n1\r\nk\r\n0\r\n\r\n",
    },
    expected: ok,
  },
  {
    title: "RFC 9112 §6.3: a close-delimited response is forwarded",
    reaction: { response: "HTTP/1.0 200 OK\r\n\r\nok", closes: true },
    expected: ok,
  },
  ...["204 No Content\r\n", "205 Reset Content\r\nContent-Length: 0\r\n"].map((lines): Scenario => {
    const status = lines.slice(0, 3);
    return {
      title: `RFC 9110 §15.3: ${status} has no body, and the connection stays open`,
      reaction: { response: `HTTP/1.1 ${lines}\r\n` },
      behavior: ["twice"],
      expected: () => `${status}, ${status}`,
    };
  }),
  {
    title:
      "RFC 9110 §8.6: 304 has no body, whatever its Content-Length, and the connection stays open",
    reaction: { response: "HTTP/1.1 304 Not Modified\r\nETag: x\r\nContent-Length: 9\r\n\r\n" },
    behavior: ["twice"],
    expected: () => "304, 304",
  },
  {
    title: "RFC 9112 §8: truncation is visible when the endpoint closes within the body",
    reaction: { response: "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf", closes: true },
    expected: (method) => (method === "HEAD" ? "200" : "200 half, truncated"),
  },
  {
    title: "RFC 9112 §8: truncation is visible when the endpoint closes between chunks",
    reaction: {
      response: "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n",
      closes: true,
    },
    expected: (method) => (method === "HEAD" ? "200" : "200 half, truncated"),
  },
  {
    title: "RFC 9110 §15.6.3: 502 when the endpoint closes within the head",
    reaction: { response: "HTTP/1.1 200 OK\r\nContent-Le", closes: true },
    expected: () => "502",
  },
  {
    title: "RFC 9110 §15.6.3: 502 when the endpoint closes before it responds",
    reaction: { closes: true },
    expected: () => "502",
  },
  {
    title: "RFC 9110 §9.2.2: a read is retried when a reused connection closes",
    reaction: { response: OK, closesReused: true },
    // A proxy may retry PUT and DELETE, but need not.
    methods: [...READS, "POST", "PATCH"],
    expected: (method) => (READS.includes(method) ? ok(method) : "502"),
  },
  {
    title: "RFC 9112 §9.5: a response that precedes the end of the upload reaches the client",
    reaction: { response: "HTTP/1.1 413 No\r\nContent-Length: 2\r\n\r\nno", early: true },
    behavior: ["partly"],
    expected: (method) => (method === "HEAD" ? "413" : "413 no"),
  },
  {
    title: "RFC 9112 §9.5: an early response reaches the client even if the endpoint then closes",
    reaction: {
      response: "HTTP/1.1 413 No\r\nConnection: close\r\nContent-Length: 2\r\n\r\nno",
      early: true,
      closes: true,
    },
    behavior: ["partly"],
    expected: (method) => (method === "HEAD" ? "413" : "413 no"),
  },
  {
    title: "RFC 9112 §8: truncation is visible when the client disconnects during its upload",
    reaction: {},
    behavior: ["partly", "leaving"],
    summarize: ({ requests, hung }) => (requests[0]?.isComplete || hung ? "complete" : "truncated"),
    expected: () => "truncated",
  },
  {
    title: "a client disconnect releases the connection to the endpoint",
    reaction: {},
    behavior: ["leaving"],
    summarize: ({ hung }) => (hung ? "held" : "released"),
    expected: () => "released",
  },
];

function toEveryRequest(scenario: Scenario): readonly Case[] {
  const { title, reaction, behavior = [], summarize = finalResponses, expected } = scenario;
  const does = (how: (typeof behavior)[number]): boolean => behavior.includes(how);
  return (scenario.methods ?? METHODS).flatMap((method) =>
    Object.entries(BODIES).flatMap(([name, [lines, sent]]): readonly Case[] => {
      if ((does("partly") || does("waiting")) && sent === "") return [];
      const expects = does("waiting") ? "Expect: 100-continue\r\n" : "";
      const head = `${method} /x HTTP/1.1\r\nHost: site.test\r\n${expects}${lines}\r\n`;
      const body = does("partly") ? sent.slice(0, sent.indexOf("l")) : sent;
      const client: ClientScript = {
        sends: does("waiting") ? head : (head + body).repeat(does("twice") ? 2 : 1),
        responses: does("twice") ? 2 : 1,
        disconnects: does("leaving"),
        ...(does("waiting") && { onContinue: body }),
      };
      const wanted = expected(method, sent === "" ? "" : "hello");
      return [
        { title, request: `${method}, ${name}`, client, reaction, summarize, expected: wanted },
      ];
    }),
  );
}

/** Every combination of scenario, method and kind of body. */
export const EVERY_REQUEST: readonly Case[] = SCENARIOS.flatMap(toEveryRequest);
