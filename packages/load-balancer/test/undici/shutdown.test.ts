import { once } from "node:events";
import { VirtualClock } from "@quorate/runtime/testing";
import { interceptors, request } from "undici";
import { describe, expect, it } from "vitest";
import { LoadBalancerError } from "../../src/index.ts";
import { createBalancedDispatcher } from "../../src/undici/index.ts";
import { FakeBalancer } from "./fake-balancer.ts";
import { deadPort, serve } from "./test-server.ts";

describe("shutting down the dispatcher", () => {
  it("close waits for a request that is retried afterwards", async () => {
    const good = await serve((_, response) => response.end("good"));
    const fake = new FakeBalancer([await deadPort(), good.port]);
    fake.retriesLeft = 1;
    const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://orders"] });
    const response = request("http://orders/", { dispatcher });
    await dispatcher.close();
    expect(fake.outcomes.map((outcome) => outcome?.kind)).toEqual(["failure", "success"]);
    expect(await (await response).body.text()).toBe("good");
  });

  it("destroy fails a request that waits in the pending queue", async () => {
    const fake = new FakeBalancer([]);
    fake.refusal = new LoadBalancerError("overloaded", "limit reached");
    const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://orders"] });
    const failure = request("http://orders/", { dispatcher }).catch((error: unknown) => error);
    await dispatcher.destroy();
    expect(await failure).toMatchObject({ code: "UND_ERR_DESTROYED" });
  });

  it("stop aborts running and queued requests at its timeout", async () => {
    const silent = await serve(() => {});
    const clock = new VirtualClock();
    const fake = new FakeBalancer([silent.port]);
    const pool = { connections: 1 };
    const dispatcher = createBalancedDispatcher(
      fake.balancer,
      { origins: ["http://orders"], pool },
      { clock },
    );
    const failures = [1, 2, 3].map(() =>
      request("http://orders/", { dispatcher }).catch((error: { code: string }) => error.code),
    );
    await once(silent.server, "request");
    const stopped = dispatcher.stop({ timeoutMs: 500 });
    await clock.advance(499);
    expect(fake.inFlight).toBe(3);
    await clock.advance(1);
    await stopped;
    expect(new Set(await Promise.all(failures))).toEqual(new Set(["UND_ERR_DESTROYED"]));
  });

  it("the error of a request that stop aborts names the option", async () => {
    const silent = await serve(() => {});
    const dispatcher = createBalancedDispatcher(new FakeBalancer([silent.port]).balancer, {
      origins: ["http://orders"],
    });
    const failure = request("http://orders/", { dispatcher }).catch(String);
    await once(silent.server, "request");
    await dispatcher.stop({ timeoutMs: 0 });
    expect(await failure).toContain("after 0 ms; its timeoutMs can extend the wait");
  });

  it("a composed dispatcher can be closed, and `await using` stops the dispatcher", async () => {
    const fake = new FakeBalancer([]);
    await createBalancedDispatcher(fake.balancer, { origins: ["http://orders"] })
      .compose(interceptors.redirect())
      .close();
    {
      await using _ = createBalancedDispatcher(fake.balancer, { origins: ["http://orders"] });
      expect(fake.listeners).toBe(1);
    }
    expect(fake.listeners).toBe(0);
  });
});
