import { describe, expect, it, onTestFinished, vi } from "vitest";
import { guard } from "../src/gateway/administration/guard.ts";
import { limitRate, MAX_TRACKED_CLIENTS } from "../src/gateway/administration/rate-limit.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { Access, generateToken, type KnownToken } from "../src/nodes/machines/access.ts";

/** A gateway that allows two requests per minute. Requests are injected, so no socket is used. */
function setUp(tokens: readonly KnownToken[] = []) {
  const gateway = createProblemServer();
  let handled = 0;
  void gateway.register(async (scope) => void scope.get("/rooms", async () => ++handled));
  gateway.get("/healthz", async () => "ok");
  const access = new Access(tokens);
  limitRate(gateway, { requests: 2, windowMs: 60_000 }, access);
  if (tokens.length > 0) guard(gateway, access);
  onTestFinished(() => gateway.close());
  const statuses = async (...clients: { token?: string; address?: string; url?: string }[]) => {
    const found = [];
    for (const { token, address: remoteAddress = "127.0.0.1", url = "/rooms" } of clients) {
      const headers = token ? { authorization: `Bearer ${token}` } : {};
      found.push((await gateway.inject({ url, headers, remoteAddress })).statusCode);
    }
    return found;
  };
  return { gateway, statuses, handled: () => handled };
}

describe("the rate limit", () => {
  it("responds 429 with Retry-After, without calling the route, until the window ends", async () => {
    const now = vi.spyOn(Date, "now").mockReturnValue(1_000_000);
    onTestFinished(() => now.mockRestore());
    const { gateway, statuses, handled } = setUp();
    expect(await statuses({}, {})).toEqual([200, 200]);
    now.mockReturnValue(1_045_000);
    const response = await gateway.inject("/rooms");
    expect(response.headers["retry-after"]).toBe("15");
    expect(response.json()).toMatchObject({ status: 429, title: "Too Many Requests" });
    expect(handled()).toBe(2);
    now.mockReturnValue(1_060_000);
    expect(await statuses({})).toEqual([200]);
  });

  it("counts each address separately, and exempts health checks", async () => {
    const { statuses } = setUp();
    const found = await statuses({}, {}, {}, { address: "127.0.0.2" }, { url: "/healthz" });
    expect(found).toEqual([200, 200, 429, 200, 200]);
  });

  it("counts a known token across addresses, and unknown tokens by address", async () => {
    const ada = generateToken("ada", "read");
    const bob = generateToken("bob", "read");
    const { statuses } = setUp([ada.known, bob.known]);
    const moved = { token: ada.token, address: "127.0.0.2" };
    expect(await statuses(ada, ada, moved, bob)).toEqual([200, 200, 429, 200]);
    const unknown = ["a", "b", "c"].map((token) => ({ token }));
    expect(await statuses(...unknown, bob)).toEqual([401, 401, 429, 200]);
  });

  it.each([
    [undefined, "192.0.2.1", "192.0.2.2", 429],
    [true, "192.0.2.1", "192.0.2.2", 200],
    [true, "192.0.2.1:5000", "192.0.2.2:5000", 200],
    [true, "192.0.2.1:5000", "192.0.2.1:5001", 429],
    [true, "[2001:db8::1]:5000", "2001:db8::2", 429],
    [true, "192.0.2.8, 192.0.2.1", "192.0.2.9, 192.0.2.1", 429],
    [true, "invalid", "other", 429],
    [(ip: string) => ip.startsWith("127."), "192.0.2.1, 127.0.0.9", "192.0.2.2, 127.0.0.9", 200],
    [(ip: string) => ip === "127.0.0.9", "192.0.2.1", "192.0.2.2", 429],
  ])(
    "with trust %s, after two requests for %s, answers %s with %i",
    async (trust, a, b, status) => {
      const { gateway } = setUp();
      gateway.get("/service", { config: { forwarded: { trust } } }, async () => "ok");
      const send = (client: string) =>
        gateway.inject({ url: "/service", headers: { "x-forwarded-for": client } });
      for (const client of [a, a]) await send(client);
      expect((await send(b)).statusCode).toBe(status);
    },
  );

  it("evicts the least recently seen client at the limit", async () => {
    const now = vi.spyOn(Date, "now").mockReturnValue(1_000_000);
    onTestFinished(() => now.mockRestore());
    const { statuses } = setUp();
    expect(await statuses({}, {}, {})).toEqual([200, 200, 429]);
    for (let at = 0; at < MAX_TRACKED_CLIENTS; at++) {
      await statuses({ address: `127.1.${at >> 8}.${at & 255}` });
    }
    expect(await statuses({})).toEqual([200]);
  });
});
