import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { json, text } from "node:stream/consumers";
import { systemClock } from "@quorate/runtime";
import { describe, expect, it, onTestFinished } from "vitest";
import { type ActionHandle, actionsIn, DatabaseCalls, type Tried } from "../src/calls.ts";
import {
  type Action,
  createTransactions,
  http,
  type Participant,
  serveActions,
} from "../src/index.ts";
import { memoryDecisions } from "./memory-decisions.ts";

type Echo = Action<AbortSignal | undefined, unknown, unknown>;
type Service = Participant<ActionHandle<{ echo: Echo }>>;

const BRANCH = "quorate/shop/1/stock.1";
const RICH = { at: new Date(5), counts: new Map([[7, 2n]]), none: undefined, nul: "\0" };

/** A participant with one action, whose records are in memory. `db` is the transaction's signal. */
function memoryService(tryAction: Echo["try"] = async (_db, input) => input) {
  const records = new Map<string, Tried>();
  const finished: [string, unknown][] = [];
  const echo: Echo = {
    try: tryAction,
    confirm: async (_db, input) => finished.push(["confirm", input]),
    cancel: async (_db, input) => finished.push(["cancel", input]),
  };
  const calls = new DatabaseCalls<AbortSignal | undefined>(
    { echo },
    {
      inTransaction: (work, _purpose, signal) => work(signal),
      insert: async (_db, name, action, input) =>
        records.set(name, { action, input: JSON.parse(input) }),
      lock: async (_db, name) => records.get(name),
      remove: async (_db, name) => records.delete(name),
    },
  );
  const participant: Service = {
    check: async () => {},
    begin: async (name, _isLast, signal) => calls.begin(name, signal),
    handle: actionsIn,
    finish: (name, as) => calls.finish(name, as),
    inDoubt: async () => [],
    isConflict: (error) => (error as { code?: string }).code === "40001",
  };
  return { participant, finished };
}

async function listen(listener: RequestListener): Promise<string> {
  const server = createServer(listener).listen(0, "127.0.0.1");
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/secret-path?key=secret`;
}

async function remote(listener: RequestListener): Promise<Service> {
  return http(await listen(listener));
}

async function tryEcho(participant: Service, input: unknown, signal?: AbortSignal) {
  const branch = await participant.begin(BRANCH, undefined, signal);
  return participant.handle((work) => work(branch)).try("echo", input);
}

async function post(url: string, body: unknown, headers: Record<string, string> = {}) {
  const payload = typeof body === "string" ? body : JSON.stringify(body);
  const response = await fetch(url, { method: "POST", body: payload, headers });
  return { status: response.status, ...((await response.json()) as object) };
}

describe.each([
  { where: "in this process", connect: async (participant: Service) => participant },
  { where: "over HTTP", connect: (participant: Service) => remote(serveActions(participant)) },
  ...[json, text].map((parse) => ({
    where: `behind a ${parse.name} body parser`,
    connect: (participant: Service) => {
      const listener = serveActions(participant);
      return remote((request, response) => {
        void parse(request).then((body) => listener(Object.assign(request, { body }), response));
      });
    },
  })),
])("an action $where", ({ connect }) => {
  it.each([[RICH], [[new Date(5)]], [undefined], [null], [{ item: 7 }]])(
    "passes %o unchanged to try, confirm and cancel, and back as the result",
    async (input) => {
      const { participant, finished } = memoryService();
      const stock = await connect(participant);
      for (const verdict of ["commit", "abort"] as const) {
        expect(await tryEcho(stock, input)).toStrictEqual(input);
        await stock.finish(BRANCH, verdict);
      }
      expect(finished).toStrictEqual([
        ["confirm", input],
        ["cancel", input],
      ]);
    },
  );

  it("rejects an input that cannot be stored, and an unknown action", async () => {
    const stock = await connect(memoryService().participant);
    await expect(tryEcho(stock, { pay: () => {} })).rejects.toThrow(".pay is a function");
    const handle = stock.handle(async (work) => work(await stock.begin(BRANCH)));
    await expect(handle.try("toString" as never, 1)).rejects.toThrow(
      'unknown action "toString"; defined actions: echo',
    );
  });
});

describe("actions", () => {
  it("are rejected at creation if a part is missing", () => {
    const hold = { try: async () => {}, confirm: async () => {} };
    expect(() => new DatabaseCalls({ hold } as never, undefined as never)).toThrow(
      'cancel of the action "hold" must be a function, not undefined',
    );
  });
});

describe("serveActions", () => {
  it.each([[undefined], [null], ["declined"], [Object.create(null)], [{ message: 1n }]])(
    "reports a try that throws %o as refused",
    async (thrown) => {
      const { participant } = memoryService(() => Promise.reject(thrown as Error));
      const stock = await remote(serveActions(participant));
      await expect(tryEcho(stock, 1)).rejects.toMatchObject({ code: "refused" });
    },
  );

  it("lets the coordinator cancel a try whose result cannot be sent", async () => {
    const { participant, finished } = memoryService(async () => ({ next: () => {} }));
    await using tx = createTransactions({
      name: "shop",
      decisions: memoryDecisions(systemClock),
      participants: { stock: await remote(serveActions(participant)) },
    });
    await tx.start();
    expect(await tx.run(({ stock }) => stock.try("echo", 1))).toMatchObject({
      kind: "rejected",
      reason: expect.stringContaining("result.next is a function"),
    });
    expect(finished).toEqual([["cancel", 1]]);
  });

  it("keeps a conflict retryable, even if an ORM has wrapped it", async () => {
    const wrapped = new Error("query failed", { cause: { code: "40001" } });
    const { participant } = memoryService(() => Promise.reject(wrapped));
    const stock = await remote(serveActions(participant));
    await expect(tryEcho(stock, 1)).rejects.toMatchObject({ code: "conflict" });
  });

  it("aborts the service's try when the transaction's signal aborts", async () => {
    const transaction = new AbortController();
    let aborted: Promise<unknown> | undefined;
    const { participant } = memoryService((signal) => {
      aborted = once(signal!, "abort").then(() => true);
      transaction.abort();
      return aborted;
    });
    const stock = await remote(serveActions(participant));
    await expect(tryEcho(stock, 1, transaction.signal)).rejects.toMatchObject({
      code: "unavailable",
    });
    expect(await aborted).toBe(true);
  });

  it("rejects requests from web pages", async () => {
    const url = await listen(serveActions(memoryService().participant));
    const call = { branch: BRANCH, as: "abort" };
    expect(await post(url, call, { origin: "null" })).toMatchObject({ status: 403 });
    expect(await post(url, call, { "sec-fetch-site": "same-site" })).toMatchObject({ status: 403 });
    expect(await post(url, call)).toMatchObject({ status: 200 });
  });

  it.each([
    ["", 400, "not JSON"],
    ["null", 400, '"branch" must be'],
    [{ branch: "quorate/shop/1/stock", as: "abort" }, 400, '"branch" must be'],
    [{ branch: BRANCH, as: "maybe" }, 400, '"commit" or "abort"'],
    [{ branch: BRANCH, action: "echo", "$quorate:types": 1 }, 400, "malformed"],
  ])("responds to the body %j with %i", async (body, status, title) => {
    const url = await listen(serveActions(memoryService().participant));
    expect(await post(url, body)).toEqual({ status, title: expect.stringContaining(title) });
  });

  it("accepts a request of 1 MiB, and nothing larger", async () => {
    const url = await listen(serveActions(memoryService().participant));
    const call = { branch: BRANCH, action: "echo", input: "" };
    const input = "x".repeat(1_048_576 - JSON.stringify(call).length);
    expect(await tryEcho(http(url), input)).toHaveLength(input.length);
    await expect(tryEcho(http(url), `${input}x`)).rejects.toThrow("the limit is 1048576 bytes");
    expect(await post(url, { ...call, input: `${input}x` })).toMatchObject({ status: 413 });
    expect((await fetch(url, { method: "PUT" })).status).toBe(405);
  });

  it("sends plain JSON to a client that does not know the list of types", async () => {
    const { participant } = memoryService(async (_db, input) => input && [new Date(0)]);
    const url = await listen(serveActions(participant));
    const call = { branch: BRANCH, action: "echo" };
    expect(await post(url, call)).toMatchObject({ status: 200, result: null });
    expect(await post(url, { ...call, input: 1 })).toMatchObject({
      result: ["1970-01-01T00:00:00.000Z"],
    });
  });
});

describe("http", () => {
  it("sends plain JSON to a service that does not know the list of types", async () => {
    const stock = await remote((request, response) => {
      void json(request).then((body) => {
        response.end(JSON.stringify({ result: (body as { input: unknown }).input }));
      });
    });
    expect(await tryEcho(stock, [new Date(0)])).toEqual(["1970-01-01T00:00:00.000Z"]);
  });

  it.each(["<html>", "null", '{"result":1}', '{"result":[null]}', '{"result":[{"name":"a.1"}]}'])(
    "fails its check if the service responds with %s, and does not show the path or query",
    async (body) => {
      const stock = await remote((_request, response) => response.end(body));
      await expect(stock.check()).rejects.toThrow(/^http:\/\/127\.0\.0\.1:\d+ .*serveActions/);
    },
  );

  it("times out if the response body never ends", async () => {
    const url = await listen((_request, response) => response.write("{"));
    await expect(http(url, { timeoutMs: 20 }).check()).rejects.toThrow("timed out after 20 ms");
  });

  it.each([
    ["http://ada:secret@127.0.0.1/", {}, "url must be"],
    ["127.0.0.1/secret", {}, "url must be"],
    ["http://127.0.0.1/", { headers: { authorization: "secret\nx" } }, "headers must be"],
    ["http://127.0.0.1/", { timeoutMs: "5" }, "timeoutMs must be"],
  ])("rejects %s with %j, and does not show a secret", (url, options, message) => {
    expect(() => http(url, options as never)).toThrow(message);
    expect(() => http(url, options as never)).not.toThrow("secret");
  });
});
