import { once } from "node:events";
import type { Socket } from "node:net";
import { Readable } from "node:stream";
import { describe, expect, it, onTestFinished } from "vitest";
import { Agent, buildConnector, type Dispatcher, errors, fetch, type Pool, request } from "undici";
import { LoadBalancerError } from "../../src/index.ts";
import {
  balance,
  type BalancedDispatcherOptions,
  createBalancedDispatcher,
} from "../../src/undici/index.ts";
import { FakeBalancer } from "./fake-balancer.ts";
import { deadPort, serve } from "./test-server.ts";

function dispatcherOf(fake: FakeBalancer, options?: BalancedDispatcherOptions): Dispatcher {
  const dispatcher = createBalancedDispatcher(fake.balancer, {
    origins: ["http://orders"],
    ...options,
  });
  onTestFinished(() => dispatcher.destroy());
  return dispatcher;
}

const hello = (text: string) => () => serve((_, response) => response.end(text));

describe("createBalancedDispatcher", () => {
  it("undici's and Node's `fetch` send requests to the endpoint that the balancer picks", async () => {
    const server = await hello("hello")();
    const fake = new FakeBalancer([server.port]);
    const dispatcher = dispatcherOf(fake);
    const own = await fetch("http://orders/x?y=1", { dispatcher });
    expect(await own.text()).toBe("hello");
    const fromNode = await globalThis.fetch("http://orders/z", {
      dispatcher,
    } as unknown as RequestInit);
    expect(await fromNode.text()).toBe("hello");
    expect(server.requests).toEqual(["GET /x?y=1", "GET /z"]);
    expect(fake.outcomes).toEqual([{ kind: "success" }, { kind: "success" }]);
    expect(fake.begun).toBe(2);
  });

  it("reports the first byte with the headers, and the outcome when the body ends", async () => {
    let finish = (): void => {};
    const server = await serve((_, response) => {
      response.write("first");
      finish = () => response.end();
    });
    const fake = new FakeBalancer([server.port]);
    const { body } = await request("http://orders/", { dispatcher: dispatcherOf(fake) });
    expect(fake.picked[0]).toMatchObject({ firstByte: true, outcomes: [] });
    finish();
    await body.text();
    expect(fake.picked[0]?.outcomes).toEqual([{ kind: "success" }]);
  });

  it("a failure status is reported, and delivered when no retry is allowed", async () => {
    const server = await serve((_, response) => response.writeHead(503).end("sorry"));
    const fake = new FakeBalancer([server.port]);
    const result = await request("http://orders/", { dispatcher: dispatcherOf(fake) });
    expect([result.statusCode, await result.body.text()]).toEqual([503, "sorry"]);
    expect(fake.outcomes).toEqual([{ kind: "failure", reason: "status", status: 503 }]);
  });

  it("retries a failure status elsewhere, and keeps the connection of the discarded response", async () => {
    const bad = await serve((_, response) => response.writeHead(500).end("x".repeat(10_000)));
    const good = await hello("good")();
    const fake = new FakeBalancer([bad.port, good.port]);
    const dispatcher = dispatcherOf(fake);
    for (let round = 0; round < 3; round++) {
      fake.retriesLeft = 1;
      const { body } = await request("http://orders/", { dispatcher });
      expect(await body.text()).toBe("good");
    }
    expect(fake.picked.map(({ id }) => id)).toEqual(["a", "b", "a", "b", "a", "b"]);
    expect([bad.connections, good.connections]).toEqual([1, 1]);
    expect(fake.inFlight).toBe(0);
  });

  it("closes the connection of a discarded response that is too long", async () => {
    const bad = await serve((_, response) => response.writeHead(500).end("x".repeat(200_000)));
    const good = await hello("good")();
    const fake = new FakeBalancer([bad.port, good.port]);
    const dispatcher = dispatcherOf(fake);
    for (let round = 0; round < 2; round++) {
      fake.retriesLeft = 1;
      const { body } = await request("http://orders/", { dispatcher });
      expect(await body.text()).toBe("good");
    }
    expect(bad.connections).toBeGreaterThanOrEqual(2);
  });

  it("a refused connection is retried for any method, because nothing was sent", async () => {
    const good = await serve((incoming, response) => incoming.pipe(response));
    const fake = new FakeBalancer([await deadPort(), good.port]);
    const dispatcher = dispatcherOf(fake);
    for (const body of ["text", Readable.from(["st", "ream"])]) {
      fake.retriesLeft = 1;
      const result = await request("http://orders/", { dispatcher, method: "POST", body });
      expect(await result.body.text()).toBe(typeof body === "string" ? "text" : "stream");
    }
    expect(fake.outcomes.filter((outcome) => outcome?.kind === "failure")).toEqual([
      { kind: "failure", reason: "connect" },
      { kind: "failure", reason: "connect" },
    ]);
  });

  it("a POST that was sent is never sent again, however it fails", async () => {
    const resets = await serve((incoming) => incoming.socket.destroy());
    const fails = await serve((_, response) => response.writeHead(500).end());
    const other = await hello("other")();
    for (const [server, expected] of [
      [resets, undefined],
      [fails, 500],
    ] as const) {
      const fake = new FakeBalancer([server.port, other.port]);
      fake.retriesLeft = 5;
      const dispatcher = dispatcherOf(fake);
      const result = request("http://orders/", { dispatcher, method: "POST", body: "pay" });
      if (expected === undefined)
        await expect(result).rejects.toMatchObject({ code: "UND_ERR_SOCKET" });
      else expect((await result).statusCode).toBe(expected);
      expect(server.requests).toHaveLength(1);
    }
    expect(other.requests).toEqual([]);
  });

  it("a POST is retried if the caller marks it as idempotent", async () => {
    const resets = await serve((incoming) => incoming.socket.destroy());
    const good = await hello("good")();
    const fake = new FakeBalancer([resets.port, good.port]);
    fake.retriesLeft = 1;
    const dispatcher = dispatcherOf(fake);
    const post = { method: "POST", body: "same", idempotent: true } as const;
    const { body } = await request("http://orders/", { dispatcher, ...post });
    expect(await body.text()).toBe("good");
    expect(fake.outcomes[0]).toEqual({ kind: "failure", reason: "reset" });
  });

  it("when the retry budget is used up, the caller gets the last failure", async () => {
    const bad = await serve((_, response) => response.writeHead(500).end());
    const fake = new FakeBalancer([bad.port, bad.port, bad.port]);
    fake.retriesLeft = 2;
    const result = await request("http://orders/", { dispatcher: dispatcherOf(fake) });
    expect(result.statusCode).toBe(500);
    expect(bad.requests).toHaveLength(3);
    expect(fake.begun).toBe(1);
  });

  it("a server that never responds causes a timeout and a retry", async () => {
    const silent = await serve(() => {});
    const good = await hello("good")();
    const fake = new FakeBalancer([silent.port, good.port]);
    fake.retriesLeft = 1;
    const dispatcher = dispatcherOf(fake);
    const { body } = await request("http://orders/", { dispatcher, headersTimeout: 50 });
    expect(await body.text()).toBe("good");
    expect(fake.outcomes[0]).toEqual({ kind: "failure", reason: "timeout" });
  });

  it("a connection that breaks in the middle of the body fails the request: no retry", async () => {
    const breaks = await serve((_, response) => {
      response.writeHead(200, { "content-length": 100 });
      response.write("some", () => response.destroy());
    });
    const fake = new FakeBalancer([breaks.port, breaks.port]);
    fake.retriesLeft = 5;
    const { body } = await request("http://orders/", { dispatcher: dispatcherOf(fake) });
    await expect(body.text()).rejects.toMatchObject({ code: "UND_ERR_SOCKET" });
    expect(fake.outcomes).toEqual([{ kind: "failure", reason: "reset" }]);
  });
});

describe("requests that the caller aborts", () => {
  it("count as cancelled, both before and during the response", async () => {
    const reached: (() => void)[] = [];
    const server = await serve((incoming, response) => {
      if (incoming.url === "/body") response.write("some");
      reached.shift()?.();
    });
    const fake = new FakeBalancer([server.port]);
    fake.retriesLeft = 5;
    const dispatcher = dispatcherOf(fake);
    for (const path of ["/headers", "/body"]) {
      const abort = new AbortController();
      const arrived = new Promise<void>((resolve) => reached.push(resolve));
      const result = fetch(`http://orders${path}`, { dispatcher, signal: abort.signal });
      result.catch(() => {}); // asserted below; aborting comes first
      await arrived;
      if (path === "/body") await result;
      abort.abort();
      const read = result.then((response) => response.text());
      await expect(read).rejects.toThrow("aborted");
    }
    expect(fake.outcomes).toEqual([{ kind: "cancelled" }, { kind: "cancelled" }]);
    expect(server.requests).toHaveLength(2);
  });

  it("fail immediately while they wait for a connection, and are never sent", async () => {
    const server = await serve(() => {});
    const fake = new FakeBalancer([server.port]);
    const dispatcher = dispatcherOf(fake, { pool: { connections: 1 } });
    const first = request("http://orders/first", { dispatcher });
    first.catch(() => {}); // destroyed with the dispatcher
    await once(server.server, "request");
    const abort = new AbortController();
    const queued = request("http://orders/queued", { dispatcher, signal: abort.signal });
    abort.abort(new Error("no patience"));
    await expect(queued).rejects.toThrow("no patience");
    expect(fake.picked[1]?.outcomes).toEqual([{ kind: "cancelled" }]);
    expect(server.requests).toEqual(["GET /first"]);
  });

  it("leave no listener on the signal", async () => {
    const server = await hello("hello")();
    const dispatcher = dispatcherOf(new FakeBalancer([server.port]));
    const { signal } = new AbortController();
    const warnings: Error[] = [];
    const record = (warning: Error): void => void warnings.push(warning);
    process.on("warning", record);
    for (let round = 0; round < 30; round++) {
      await (await request("http://orders/", { dispatcher, signal })).body.text();
    }
    await new Promise(setImmediate);
    process.off("warning", record);
    expect(warnings).toEqual([]);
  });
});

describe("waiting, hedging, closing", () => {
  it("waits in the balancer's queue at the concurrency limit, unless `waits` is false", async () => {
    const server = await hello("hello")();
    const fake = new FakeBalancer([server.port]);
    fake.refusal = new LoadBalancerError("overloaded", "limit reached");
    const dispatcher = dispatcherOf(fake, { waits: false });
    await expect(request("http://orders/", { dispatcher })).rejects.toMatchObject({
      code: "overloaded",
    });
    const patient = request("http://orders/", { dispatcher: dispatcherOf(fake) });
    fake.waiting.shift()?.();
    expect(await (await patient).body.text()).toBe("hello");
  });

  it("aborting a request that waits takes it out of the queue", async () => {
    const fake = new FakeBalancer([1]);
    fake.refusal = new LoadBalancerError("overloaded", "limit reached");
    const abort = new AbortController();
    const dispatcher = dispatcherOf(fake);
    const waiting = request("http://orders/", { dispatcher, signal: abort.signal });
    abort.abort(new Error("no patience"));
    await expect(waiting).rejects.toThrow("no patience");
    expect(fake.picked).toEqual([]);
  });

  it("a hedge that responds first wins; the slow attempt is cancelled", async () => {
    let cut = (): void => {};
    const wasCut = new Promise<void>((resolve) => (cut = resolve));
    const slow = await serve((incoming) => void incoming.socket.once("close", cut));
    const fast = await hello("fast")();
    const fake = new FakeBalancer([slow.port, fast.port]);
    fake.hedgeDelayMs = 5;
    fake.hedgesLeft = 1;
    const { body } = await request("http://orders/", { dispatcher: dispatcherOf(fake) });
    expect(await body.text()).toBe("fast");
    await wasCut;
    expect(fake.outcomes).toEqual([{ kind: "cancelled" }, { kind: "success" }]);
    expect(fake.hedgeWins).toBe(1);
  });

  it("a POST is not hedged", async () => {
    const server = await serve((incoming, response) => {
      incoming.resume().once("end", () => setTimeout(() => response.end("once"), 30));
    });
    const fake = new FakeBalancer([server.port, server.port]);
    fake.hedgeDelayMs = 1;
    fake.hedgesLeft = 1;
    const dispatcher = dispatcherOf(fake);
    const result = await request("http://orders/", { dispatcher, method: "POST", body: "x" });
    expect(await result.body.text()).toBe("once");
    expect(server.requests).toHaveLength(1);
  });

  it("an endpoint that was removed has its connections closed", async () => {
    const server = await hello("hello")();
    const fake = new FakeBalancer([server.port]);
    const closed = new Promise((resolve) => {
      server.server.once("connection", (socket) => socket.once("close", resolve));
    });
    const { body } = await request("http://orders/", { dispatcher: dispatcherOf(fake) });
    await body.text();
    const [endpoint] = fake.endpointsNow;
    if (endpoint) fake.emit("removed", endpoint);
    await closed;
    expect(fake.inFlight).toBe(0);
  });

  it("close lets requests finish, rejects new ones, and unsubscribes", async () => {
    let finish = (): void => {};
    const server = await serve((_, response) => {
      response.write("first ");
      finish = () => response.end("last");
    });
    const fake = new FakeBalancer([server.port]);
    const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://orders"] });
    const { body } = await request("http://orders/", { dispatcher });
    const closed = dispatcher.close();
    await expect(request("http://orders/", { dispatcher })).rejects.toMatchObject({
      code: "stopped",
    });
    finish();
    expect(await body.text()).toBe("first last");
    await closed;
    expect(fake.listeners).toBe(0);
  });
});

describe("concurrent attempts", () => {
  it("while a hedge is in flight, a failure is neither retried nor delivered", async () => {
    let respond = (): void => {};
    const late = await serve((_, response) => (respond = () => response.end("late")));
    const bad = await serve((_, response) => {
      response.writeHead(500).end();
      setImmediate(() => respond());
    });
    const fake = new FakeBalancer([late.port, bad.port]);
    fake.hedgeDelayMs = 1;
    fake.hedgesLeft = 1;
    fake.retriesLeft = 1;
    const { body } = await request("http://orders/", { dispatcher: dispatcherOf(fake) });
    expect(await body.text()).toBe("late");
    expect(fake.picked).toHaveLength(2);
    expect(fake.retriesLeft).toBe(1);
    expect(fake.hedgeWins).toBe(0);
  });

  it("destroy fails requests in flight, without a retry or a failure of the endpoint", async () => {
    const silent = await serve(() => {});
    const fake = new FakeBalancer([silent.port, silent.port]);
    fake.retriesLeft = 5;
    const dispatcher = dispatcherOf(fake);
    const result = request("http://orders/", { dispatcher });
    const failed = expect(result).rejects.toMatchObject({ code: "UND_ERR_DESTROYED" });
    await once(silent.server, "request");
    await dispatcher.destroy();
    await failed;
    expect(fake.outcomes).toEqual([{ kind: "cancelled" }]);
  });
});

describe("balance, the interceptor", () => {
  it("balances and retries an Agent's requests", async () => {
    const good = await hello("good")();
    const fake = new FakeBalancer([await deadPort(), good.port]);
    fake.retriesLeft = 2;
    const agent = new Agent();
    onTestFinished(() => agent.close());
    const dispatcher = agent.compose(balance(fake.balancer, { origins: ["http://orders"] }));
    expect(await (await fetch("http://orders/", { dispatcher })).text()).toBe("good");
    expect(
      await (await request("http://orders/", { dispatcher, method: "POST" })).body.text(),
    ).toBe("good");
    expect(fake.inFlight).toBe(0);
  });

  it("supports controller handlers, which can pause and resume the response", async () => {
    const server = await serve((_, response) => response.end("x".repeat(500_000)));
    const fake = new FakeBalancer([server.port]);
    const dispatcher = dispatcherOf(fake);
    let bytes = 0;
    await new Promise<void>((resolve, reject) => {
      dispatcher.dispatch(
        { path: "/", method: "GET" },
        {
          onRequestStart() {},
          onResponseStart: (_, status, headers) =>
            expect([status, headers["content-length"]]).toEqual([200, "500000"]),
          onResponseData(controller, chunk) {
            bytes += chunk.length;
            controller.pause();
            setImmediate(() => controller.resume());
          },
          onResponseEnd: () => resolve(),
          onResponseError: (_, error) => reject(error),
        },
      );
    });
    expect(bytes).toBe(500_000);
    expect(fake.outcomes).toEqual([{ kind: "success" }]);
  });
});

describe("body timeouts", () => {
  it.each([
    ["an idle event stream", { "content-type": "text/event-stream" }, { kind: "cancelled" }],
    ["an idle JSON stream", { "content-type": "application/json" }, { kind: "cancelled" }],
    ["a stalled download", { "Content-Length": "100" }, { kind: "failure", reason: "timeout" }],
  ])("only missing bytes count against the endpoint: %s", async (_name, headers, outcome) => {
    // undici's timers have a resolution of a second, so the test raises the error itself.
    const server = await serve((_, response) => response.writeHead(200, headers).write("data"));
    const fake = new FakeBalancer([server.port]);
    const connect = buildConnector({});
    let socket: Socket | null = null;
    const pool: Pool.Options = {
      connect: (target, callback) =>
        connect(target, (...result) => {
          socket = result[1];
          callback(...result);
        }),
    };
    const { body } = await request("http://orders/", { dispatcher: dispatcherOf(fake, { pool }) });
    (socket as Socket | null)?.destroy(new errors.BodyTimeoutError());
    await expect(body.text()).rejects.toMatchObject({ code: "UND_ERR_BODY_TIMEOUT" });
    expect(fake.outcomes).toEqual([outcome]);
  });
});

describe("mistakes in the application", () => {
  it.each([
    [{ waits: "no" }, "waits"],
    [{ attemptTimeoutMs: 0 }, "attemptTimeoutMs"],
    [{ maxRetryBodyBytes: -1 }, "maxRetryBodyBytes"],
    [{ origins: ["orders"] }, "origins[0]"],
    [{ origin: ["http://orders"] }, "origins"],
    [{ idempotent: () => false }, "isIdempotent"],
    [{ external: {} }, "external"],
  ])("the options %j are rejected by name", (options, name) => {
    const { balancer } = new FakeBalancer([]);
    expect(() => createBalancedDispatcher(balancer, options as never)).toThrow(name);
  });

  it.each(["context", "isIdempotent", "isFailure"])(
    "whatever `%s` throws fails the request without a retry",
    async (name) => {
      const server = await serve((_, response) => response.writeHead(503).end());
      for (const thrown of [new Error("bug"), "text", Object.create(null) as unknown]) {
        const fake = new FakeBalancer([server.port]);
        fake.retriesLeft = 5;
        const fail = () => {
          throw thrown;
        };
        const dispatcher = dispatcherOf(fake, { [name]: fail });
        const response = request("http://orders/", { dispatcher });
        expect(await response.catch(() => "rejected")).toBe("rejected");
        expect([fake.retriesLeft, fake.inFlight]).toEqual([5, 0]);
      }
    },
  );

  it("an abort during the body may have a string as its reason", async () => {
    const server = await serve((_, response) => response.write("some"));
    const fake = new FakeBalancer([server.port]);
    const error = await new Promise((resolve) => {
      dispatcherOf(fake).dispatch(
        { path: "/", method: "GET" },
        {
          onRequestStart() {},
          onResponseData: (controller) => controller.abort("enough" as never),
          onResponseError: (_, reason) => resolve(reason),
        },
      );
    });
    expect([error, fake.outcomes]).toEqual(["enough", [{ kind: "cancelled" }]]);
  });
});
