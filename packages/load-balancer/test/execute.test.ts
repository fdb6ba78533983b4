import { AsyncLocalStorage } from "node:async_hooks";
import { getEventListeners } from "node:events";
import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import axios from "axios";
import { describe, expect, it } from "vitest";
import {
  createLoadBalancer,
  type LoadBalancer,
  type LoadBalancerOptions,
  type Pick,
  SUCCESS,
} from "../src/index.ts";
import { deadPort, serve } from "./undici/test-server.ts";

function setUp(ports: readonly number[], options: Partial<LoadBalancerOptions> = {}) {
  const clock = new VirtualClock();
  const endpoints = ports.map((port) => ({ id: `s${port}`, host: "127.0.0.1", port }));
  const balancer = createLoadBalancer(
    { endpoints, policy: "round-robin", retry: { backoffMs: 0 }, ...options },
    { clock, random: seededRandom(1) },
  );
  return { balancer, clock };
}

function failures(balancer: LoadBalancer): number {
  return balancer.metrics().endpoints.reduce((sum, endpoint) => sum + endpoint.failures, 0);
}

function throwing(error: unknown): () => Promise<never> {
  return () => Promise.reject(error);
}

describe("execute with axios", () => {
  const get = ({ endpoint }: Pick) =>
    axios.get<string>(`http://127.0.0.1:${endpoint.port}/`, { proxy: false });

  it("a 404 is rethrown, is not retried and ejects no endpoint", async () => {
    const server = await serve((_, response) => response.writeHead(404).end());
    const { balancer } = setUp([server.port]);
    for (let request = 0; request < 6; request++) {
      const sent = balancer.execute(get, { idempotent: true });
      await expect(sent).rejects.toMatchObject({ isAxiosError: true, response: { status: 404 } });
    }
    expect(server.requests).toHaveLength(6);
    expect(balancer.endpoints[0]?.state).toBe("healthy");
  });

  it("a 500 and a refused connection are retried on another endpoint", async () => {
    const broken = await serve((_, response) => response.writeHead(500).end());
    const working = await serve((_, response) => response.end("ok"));
    const { balancer } = setUp([broken.port, await deadPort(), working.port]);
    expect((await balancer.execute(get, { idempotent: true })).data).toBe("ok");
    expect(failures(balancer)).toBe(2);
  });
});

describe("values thrown in execute", () => {
  it.each([
    ["a 404 in the form of got", { response: { statusCode: 404 } }, 1, 0],
    ["a 404 in the form of ky", { response: new Response(null, { status: 404 }) }, 1, 0],
    ["a wrapped 409", new Error("conflict", { cause: { statusCode: 409 } }), 1, 0],
    ["a ReferenceError", new ReferenceError("x is not defined"), 1, 0],
    ["a reset after status 200", { code: "ECONNRESET", response: { status: 200 } }, 3, 3],
    ["a string", "broken", 3, 3],
    ["undefined", undefined, 3, 3],
    ["an object without a prototype", Object.create(null) as object, 3, 3],
  ])("%s is classified and rethrown", async (_, error, picks, failed) => {
    const { balancer } = setUp([1]);
    await expect(balancer.execute(throwing(error), { idempotent: true })).rejects.toBe(error);
    expect([balancer.metrics().picks, failures(balancer)]).toEqual([picks, failed]);
  });

  it("classifyError overrides the default", async () => {
    const { balancer } = setUp([1]);
    const sent = balancer.execute(throwing({ status: 429 }), {
      idempotent: true,
      classifyError: () => ({ kind: "failure", reason: "status" }),
    });
    await expect(sent).rejects.toEqual({ status: 429 });
    expect(failures(balancer)).toBe(3);
  });

  it("an error from classify is rethrown and does not count against the endpoint", async () => {
    const { balancer } = setUp([1, 2]);
    const classify = (): never => {
      throw new Error("bug");
    };
    const sent = balancer.execute(async () => 1, { idempotent: true, classify });
    await expect(sent).rejects.toThrow("bug");
    expect(balancer.metrics()).toMatchObject({ picks: 1, inFlight: 0 });
    expect(failures(balancer)).toBe(0);
  });

  it("a request that is not idempotent is not resent if its host vanishes mid-request", async () => {
    const { balancer } = setUp([1, 2]);
    const error = { code: "EHOSTUNREACH", cause: { code: "EHOSTUNREACH", syscall: "read" } };
    await expect(balancer.execute(throwing(error), { singleRequest: true })).rejects.toBe(error);
    expect(balancer.metrics().picks).toBe(1);
  });
});

describe("failover", () => {
  const PORTS = Array.from({ length: 50 }, (_, index) => index);

  it.each([
    [{}, 3 + 32],
    [{ maxAttempts: 1 }, 1],
    [{ maxAttempts: 4 }, 4],
    [{ maxAttempts: 1, maxFailovers: 5 }, 6],
  ])("with retry options %o, a request makes %i attempts", async (retry, picks) => {
    const { balancer } = setUp(PORTS, { retry: { ...retry, backoffMs: 0 } });
    const error = { code: "ECONNREFUSED" };
    await expect(balancer.execute(throwing(error), { singleRequest: true })).rejects.toBe(error);
    expect(balancer.metrics().picks).toBe(picks);
  });

  it("a server's rejection as overloaded is retried only within the budget", async () => {
    const { balancer } = setUp(PORTS, { retry: { budget: { ratio: 0, minPerSecond: 0 } } });
    const error = { code: "overloaded" };
    await expect(balancer.execute(throwing(error), { singleRequest: true })).rejects.toBe(error);
    expect(balancer.metrics().picks).toBe(1);
  });

  it("never uses an ejected endpoint if panic mode is off", async () => {
    const { balancer } = setUp([1, 2], { panicThresholdPercent: 0 });
    for (let failure = 0; failure < 5; failure++) {
      balancer.pick({ affinity: "s1" }).done({ kind: "failure", reason: "connect" });
    }
    expect(balancer.pick({ exclude: new Set(["s2"]) }).endpoint.id).toBe("s2");
  });
});

describe("the caller's async context", () => {
  const storage = new AsyncLocalStorage<string>();

  it("is preserved across the pending queue, failovers and delayed retries", async () => {
    const options = { concurrency: { limit: 1 }, retry: { backoffMs: 25 } };
    const { balancer, clock } = setUp([1, 2, 3], options);
    const requests = ["x", "y", "z"].map((name) =>
      storage.run(name, async () => {
        const seen: unknown[] = [];
        const call = async (): Promise<void> => {
          seen.push(storage.getStore());
          if (seen.length === 1) throw Object.assign(new Error("down"), { code: "ECONNREFUSED" });
          if (seen.length < 4) throw new Error("broken");
        };
        await balancer.execute(call, { idempotent: true });
        return seen.join("");
      }),
    );
    expect(await clock.until(Promise.all(requests))).toEqual(["xxxx", "yyyy", "zzzz"]);
  });

  it("is preserved in a hedge", async () => {
    const { balancer, clock } = setUp([1, 2], { hedge: {} });
    for (let sample = 0; sample < 20; sample++) balancer.pick().done(SUCCESS);
    const request = storage.run("x", () =>
      balancer.execute(
        async (_pick, { isHedge }) => (isHedge ? storage.getStore() : new Promise(() => {})),
        { idempotent: true },
      ),
    );
    expect(await clock.until(request)).toBe("x");
  });
});

describe("execute with a server that hangs", () => {
  const hangOnFirst = ({ endpoint }: Pick) =>
    endpoint.port === 1 ? new Promise<string>(() => {}) : Promise.resolve("answer");

  it("the caller's deadline is a failure of the endpoint, and any other abort is not", async () => {
    const { balancer } = setUp([1]);
    for (const reason of [new Error("the user left"), new DOMException("late", "TimeoutError")]) {
      expect(failures(balancer)).toBe(0);
      const controller = new AbortController();
      const call = (pick: Pick) => (controller.abort(reason), hangOnFirst(pick));
      await expect(balancer.execute(call, { signal: controller.signal })).rejects.toBe(reason);
    }
    expect(failures(balancer)).toBe(1);
  });

  it("attemptTimeoutMs aborts the attempt and retries an idempotent call elsewhere", async () => {
    const { balancer, clock } = setUp([1, 2]);
    const signals: AbortSignal[] = [];
    const result = balancer.execute(
      (pick, { signal }) => (signals.push(signal), hangOnFirst(pick)),
      {
        attemptTimeoutMs: 100,
        idempotent: true,
        context: { affinity: "s1" },
      },
    );
    expect(await clock.until(result)).toBe("answer");
    expect(signals.map(({ aborted }) => aborted)).toEqual([true, false]);
    expect([failures(balancer), balancer.metrics().inFlight]).toEqual([1, 0]);
  });

  it("a call that is not idempotent rejects with an error that names the endpoint", async () => {
    const { balancer, clock } = setUp([1, 2]);
    const options = { attemptTimeoutMs: 100, context: { affinity: "s1" } };
    await expect(clock.until(balancer.execute(hangOnFirst, options))).rejects.toMatchObject({
      name: "TimeoutError",
      message: "s1 did not respond within 100 ms (attemptTimeoutMs)",
    });
  });

  it("attemptTimeoutMs does not end a response that has started", async () => {
    const { balancer, clock } = setUp([1]);
    const stream = (pick: Pick) => {
      pick.firstByte();
      return new Promise((resolve) => clock.setTimer(500, () => resolve("all of it")));
    };
    expect(await clock.until(balancer.execute(stream, { attemptTimeoutMs: 100 }))).toBe(
      "all of it",
    );
  });

  it("explain() names the avoided endpoint", async () => {
    const { balancer, clock } = setUp([1, 2], { policy: "adaptive" });
    const options = { attemptTimeoutMs: 100, idempotent: true, context: { affinity: "s1" } };
    await clock.until(balancer.execute(hangOnFirst, options));
    expect(balancer.explain()).toEqual([
      "s1 gets only trial requests: it has failed or throttled more requests than the others",
    ]);
  });
});

describe("execute with a call that returns a stream", () => {
  it("the caller's signal still aborts the body", async () => {
    const server = await serve((_, response) => response.write("first event"));
    const { balancer } = setUp([server.port]);
    const caller = new AbortController();
    const response = await balancer.execute(
      ({ endpoint }, { signal }) => fetch(`http://127.0.0.1:${endpoint.port}/`, { signal }),
      { signal: caller.signal },
    );
    const reason = new Error("enough");
    caller.abort(reason);
    await expect(response.text()).rejects.toThrow(/enough|abort/);
  });

  it("many calls add one listener to a long-lived signal", async () => {
    const { balancer } = setUp([1]);
    const { signal } = new AbortController();
    for (let call = 0; call < 20; call++) {
      await balancer.execute(async (_, attempt) => attempt.signal, { signal });
    }
    expect(getEventListeners(signal, "abort")).toHaveLength(1);
  });
});

describe("execute with other protocols", () => {
  it.each([
    ["PostgreSQL, invalid UUID", { code: "22P02", severity: "ERROR" }, 1],
    ["PostgreSQL, duplicate key", { code: "23505", severity: "ERROR" }, 1],
    ["PostgreSQL, shutting down", { code: "57P01", severity: "FATAL" }, 3],
    ["gRPC, NOT_FOUND", { code: 5, details: "no such order" }, 1],
    ["gRPC, UNAVAILABLE", { code: 14, details: "no connection" }, 3],
  ])("only a fault of the server is retried and counted: %s", async (_, fields, attempts) => {
    const { balancer, clock } = setUp([1, 2, 3]);
    const error = Object.assign(new Error("rejected"), fields);
    const result = balancer.execute(throwing(error), { idempotent: true });
    await expect(clock.until(result)).rejects.toBe(error);
    expect(balancer.metrics().picks).toBe(attempts);
    expect(failures(balancer)).toBe(attempts === 1 ? 0 : attempts);
  });
});

describe("execute with a statement that PostgreSQL rejects", () => {
  const error = Object.assign(new Error("syntax error"), { code: "42601", severity: "ERROR" });

  it.each([
    ["up to maxAttempts", 5, { idempotent: true }, 3],
    ["each endpoint once", 2, { idempotent: true }, 2],
    ["only one endpoint if it is not idempotent", 5, {}, 1],
    ["only one if classifyError decides", 5, { idempotent: true, classifyError: () => SUCCESS }, 1],
  ])("the call tries %s, and counts no failure", async (_, endpoints, options, attempts) => {
    const { balancer, clock } = setUp([1, 2, 3, 4, 5].slice(0, endpoints));
    await expect(clock.until(balancer.execute(throwing(error), options))).rejects.toBe(error);
    expect([balancer.metrics().picks, failures(balancer)]).toEqual([attempts, 0]);
  });

  it("the caller gets that error even if the other endpoints fail", async () => {
    const { balancer, clock } = setUp([1, 2, 3]);
    const result = balancer.execute(
      (_, { number }) => Promise.reject(number === 1 ? error : new Error("down")),
      { idempotent: true },
    );
    await expect(clock.until(result)).rejects.toBe(error);
  });
});
