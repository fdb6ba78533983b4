import { Agent, type Dispatcher, fetch, interceptors, request } from "undici";
import { describe, expect, it, onTestFinished } from "vitest";
import { balance, type BalanceOptions, createBalancedDispatcher } from "../../src/undici/index.ts";
import { FakeBalancer } from "./fake-balancer.ts";
import { deadPort, serve } from "./test-server.ts";

/** Starts a server that redirects `/?to=URL` to that URL, and otherwise responds with its name. */
async function redirectingServer(name: string) {
  const server = await serve((incoming, response) => {
    const location = new URL(incoming.url ?? "", "http://any").searchParams.get("to");
    if (location === null) response.end(name);
    else response.writeHead(302, { location }).end();
  });
  return { ...server, origin: `http://127.0.0.1:${server.port}` };
}

const via = (origin: string, target: string) => `${origin}/?to=${encodeURIComponent(target)}`;

const dispatchers: Record<string, (fake: FakeBalancer, options?: BalanceOptions) => Dispatcher> = {
  createBalancedDispatcher: (fake, options) => createBalancedDispatcher(fake.balancer, options),
  balance: (fake, options) => new Agent().compose(balance(fake.balancer, options)),
};

const clients: Record<string, (url: string, dispatcher: Dispatcher) => Promise<string>> = {
  "undici's fetch": async (url, dispatcher) => (await fetch(url, { dispatcher })).text(),
  "Node's fetch": async (url, dispatcher) =>
    (await globalThis.fetch(url, { dispatcher } as unknown as RequestInit)).text(),
  "the redirect interceptor": async (url, inner) => {
    const dispatcher = inner.compose(interceptors.redirect({ maxRedirections: 5 }));
    return (await request(url, { dispatcher })).body.text();
  },
};

describe.each(Object.entries(dispatchers))("redirects with %s", (_, create) => {
  async function setUp(options: BalanceOptions = { origins: ["http://orders"] }) {
    const a = await redirectingServer("a");
    const b = await redirectingServer("b");
    const storage = await redirectingServer("storage");
    const fake = new FakeBalancer([a.port, b.port]);
    const dispatcher = create(fake, options);
    onTestFinished(() => dispatcher.destroy());
    return { a, b, storage, fake, dispatcher };
  }

  it.for(Object.entries(clients))("%s reaches the host that each one names", async ([, get]) => {
    const { b, storage, fake, dispatcher } = await setUp();
    const cdn = await redirectingServer("cdn");
    const follow = (target: string) => get(via("http://orders", target), dispatcher);
    expect(await follow(`${storage.origin}/7.pdf`)).toBe("storage");
    expect(await follow(via(storage.origin, cdn.origin.replace("http:", "")))).toBe("cdn");
    expect(fake.picked).toHaveLength(2);
    expect(await follow("/relative")).toBe("a");
    expect(await follow(via(storage.origin, "http://orders/callback"))).toBe("a");
    expect(await follow(b.origin)).toBe("b");
    expect(fake.picked.at(-1)?.id).toBe("b");
    await expect(follow(`http://127.0.0.1:${await deadPort()}`)).rejects.toBeInstanceOf(Error);
    expect(fake.outcomes.every((outcome) => outcome?.kind === "success")).toBe(true);
  });

  it("without `origins`, a request that names another host is sent nowhere", async () => {
    const { a, b, storage, dispatcher } = await setUp({});
    for (const url of ["http://orders", storage.origin]) {
      const sent = fetch(url, { dispatcher, headers: { authorization: "Bearer key" } });
      await expect(sent).rejects.toMatchObject({
        cause: { code: "invalid-option", message: expect.stringContaining("option origins") },
      });
    }
    expect([a, b, storage].flatMap(({ requests }) => requests)).toEqual([]);
    expect(await (await fetch(b.origin, { dispatcher })).text()).toBe("b");
  });

  it("with `origins`, only the listed origins are balanced", async () => {
    const { storage, dispatcher } = await setUp({ origins: ["http://Orders:80/"] });
    expect(await (await fetch("http://orders/", { dispatcher })).text()).toBe("a");
    expect(await (await fetch(storage.origin, { dispatcher })).text()).toBe("storage");
  });
});

it("requests to other hosts use the `external` dispatcher, which stays open", async () => {
  const endpoint = await redirectingServer("a");
  const storage = await redirectingServer("storage");
  const external = new Agent();
  onTestFinished(() => external.close());
  const connected: string[] = [];
  external.on("connect", (url) => connected.push(new URL(url).origin));
  const { balancer } = new FakeBalancer([endpoint.port]);
  const dispatcher = createBalancedDispatcher(balancer, { origins: ["http://orders"], external });
  await (await fetch(via("http://orders", storage.origin), { dispatcher })).text();
  await dispatcher.close();
  expect(connected).toEqual([storage.origin]);
  expect(await (await fetch(storage.origin, { dispatcher: external })).text()).toBe("storage");
});
