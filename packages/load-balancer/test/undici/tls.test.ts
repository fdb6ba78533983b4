import type { LookupFunction } from "node:net";
import { createAuthority } from "@quorate/servers/certificates";
import { Agent, request } from "undici";
import { describe, expect, it, onTestFinished } from "vitest";
import { balance, createBalancedDispatcher } from "../../src/undici/index.ts";
import { FakeBalancer } from "./fake-balancer.ts";
import { tlsEndpoint } from "./tls-endpoint.ts";

describe("HTTPS endpoints", () => {
  it.each([
    ["the endpoint's", "localhost", {}],
    ["the one in pool.connect", "127.0.0.1", { servername: "localhost" }],
  ])("the TLS server name is %s, and one connection serves all Hosts", async (_, host, more) => {
    const { endpoint, connections, ca } = await tlsEndpoint();
    const fake = new FakeBalancer([]);
    fake.endpointsNow = [{ ...endpoint, url: `https://${host}:${endpoint.port}` }];
    const pool = { connections: 1, connect: { ca, ...more } };
    const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://any"], pool });
    onTestFinished(() => dispatcher.close());
    for (const site of ["shop.test", "blog.test", "shop.test"]) {
      const { body } = await request("http://any/", { dispatcher, headers: { host: site } });
      expect(await body.text()).toBe(site);
    }
    expect(connections).toEqual(["localhost"]);
  });

  it("an IP address is verified against the certificate and not sent as a server name", async () => {
    const { endpoint, connections, ca } = await tlsEndpoint("127.0.0.1");
    const fake = new FakeBalancer([]);
    fake.endpointsNow = [endpoint];
    const pool = { connections: 1, connect: { ca } };
    const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://any"], pool });
    onTestFinished(() => dispatcher.close());
    for (const site of ["shop.test", "blog.test", "shop.test"]) {
      const { body } = await request("http://any/", { dispatcher, headers: { host: site } });
      expect(await body.text()).toBe(site);
    }
    expect(connections).toEqual([false]);
  });

  it("a certificate for the request's Host is not valid for the endpoint's address", async () => {
    const { endpoint, ca } = await tlsEndpoint("shop.test");
    const fake = new FakeBalancer([]);
    fake.endpointsNow = [{ ...endpoint, url: `https://127.0.0.1:${endpoint.port}` }];
    const dispatcher = createBalancedDispatcher(fake.balancer, {
      origins: ["http://any"],
      pool: { connect: { ca } },
    });
    onTestFinished(() => dispatcher.close());
    const response = request("http://any/", { dispatcher, headers: { host: "shop.test" } });
    await expect(response).rejects.toMatchObject({ code: "ERR_TLS_CERT_ALTNAME_INVALID" });
  });

  it("with `balance` the certificate is also verified against the endpoint's name", async () => {
    const { endpoint, connections, ca } = await tlsEndpoint();
    const fake = new FakeBalancer([]);
    fake.endpointsNow = [endpoint];
    const agent = new Agent({ connections: 1, connect: { ca } });
    const dispatcher = agent.compose(balance(fake.balancer, { origins: ["http://any"] }));
    onTestFinished(() => agent.close());
    for (const site of ["shop.test", "blog.test"]) {
      const { body } = await request("http://any/", { dispatcher, headers: { host: site } });
      expect(await body.text()).toBe(site);
    }
    expect(connections).toEqual(["localhost"]);
  });

  it("each endpoint receives its own server name and Host header", async () => {
    const authority = createAuthority();
    const all = [
      await tlsEndpoint("one.test", authority),
      await tlsEndpoint("two.test", authority),
    ];
    const fake = new FakeBalancer([]);
    const lookup: LookupFunction = (_name, _options, found) =>
      found(null, [{ address: "127.0.0.1", family: 4 }]);
    const pool = { connect: { ca: all[0]?.ca, lookup } };
    const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://any"], pool });
    onTestFinished(() => dispatcher.close());
    for (const { endpoint, connections } of all) {
      fake.endpointsNow = [{ ...endpoint, id: endpoint.host }];
      const { body } = await request("http://any/", { dispatcher });
      expect(await body.text()).toBe(`${endpoint.host}:${endpoint.port}`);
      expect(connections).toEqual([endpoint.host]);
    }
  });

  it.each([
    ["1.1, by default", {}, "1.1"],
    ["2 with `pool.allowH2`", { allowH2: true }, "2.0"],
  ])("requests use HTTP/%s", async (_, more, version) => {
    const { endpoint, versions, ca } = await tlsEndpoint();
    const fake = new FakeBalancer([]);
    fake.endpointsNow = [endpoint];
    const pool = { connect: { ca }, ...more };
    const dispatcher = createBalancedDispatcher(fake.balancer, { origins: ["http://any"], pool });
    onTestFinished(() => dispatcher.close());
    const { body, headers } = await request("http://any/", { dispatcher });
    expect(await body.text()).toBe(`localhost:${endpoint.port}`);
    expect(headers).toHaveProperty("date");
    expect(versions).toEqual([version]);
  });
});
