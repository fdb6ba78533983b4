import { hostname } from "node:os";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { searchList } from "../../src/dns/search-list.ts";

const KUBERNETES = `nameserver 10.96.0.10
search shop.svc.cluster.local svc.cluster.local cluster.local
options ndots:5
`;

describe("resolv.conf(5): the search list", () => {
  beforeEach(() => {
    vi.stubEnv("LOCALDOMAIN", undefined);
    vi.stubEnv("RES_OPTIONS", undefined);
  });
  afterEach(() => void vi.unstubAllEnvs());

  it("a name with fewer dots than ndots is tried in each search domain, then unchanged", () => {
    expect(searchList("orders", KUBERNETES)).toEqual([
      "orders.shop.svc.cluster.local",
      "orders.svc.cluster.local",
      "orders.cluster.local",
      "orders",
    ]);
    expect(searchList("_http._tcp.orders.shop", KUBERNETES)[0]).toBe(
      "_http._tcp.orders.shop.shop.svc.cluster.local",
    );
  });

  it("a name with at least ndots dots is tried unchanged first", () => {
    const names = ["orders.internal", "orders.internal.example.com"];
    expect(searchList("orders.internal", "search example.com")).toEqual(names);
  });

  it("a name with a trailing dot is fully qualified", () => {
    expect(searchList("orders.", KUBERNETES)).toEqual(["orders."]);
  });

  it("the last domain or search line applies; comments and the root domain are ignored", () => {
    const file = "domain old.test\n# search no.test\n; search no.test\nsearch a.test. .\toptions\n";
    expect(searchList("orders", file)).toEqual(["orders.a.test", "orders.options", "orders"]);
  });

  it("without search domains, the domain of the host name is used", () => {
    const [, ...domain] = hostname().split(".");
    const inDomain = domain.length > 0 ? [`orders.${domain.join(".")}`] : [];
    expect(searchList("orders", "nameserver 127.0.0.1\n")).toEqual([...inDomain, "orders"]);
  });

  it("LOCALDOMAIN and RES_OPTIONS override the file", () => {
    vi.stubEnv("LOCALDOMAIN", "mine.test");
    vi.stubEnv("RES_OPTIONS", "timeout:1 ndots:1");
    expect(searchList("a.b", KUBERNETES)).toEqual(["a.b", "a.b.mine.test"]);
  });
});
