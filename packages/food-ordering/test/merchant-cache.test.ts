import { startLocalKv } from "@quorate/kv/local";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { MerchantCache } from "../src/service/merchant-cache.ts";
import { Merchants } from "../src/service/merchants.ts";

const named = (name: string) => ({ name, district: "Altona", menu: [] });

describe("the merchant cache", () => {
  let stores;
  let clients;
  let merchants: Merchants;
  let caches: MerchantCache[];

  beforeEach(async () => {
    stores = await Promise.all([1, 2].map(() => startLocalKv()));
    clients = new Map();
    for (const store of stores) clients.set(`shard-${clients.size + 1}`, await store.client());
    merchants = new Merchants(clients);
    caches = [];
    await merchants.put("m", named("first"));
  });

  afterEach(async () => {
    await Promise.all(caches.map((cache) => cache.stop()));
    await Promise.all(stores.map((store) => store[Symbol.asyncDispose]()));
  });

  /** Creates the cache of another service. `wrap` can replace each `KvCache` that it opens. */
  function service(wrap = async (cache) => cache, settings = {}) {
    const loads = [];
    const own = new Map();
    for (const [name, client] of clients) {
      const methods = ["transaction", "range", "watch", "read"];
      own.set(name, {
        ...Object.fromEntries(
          methods.map((each) => [each, vi.fn<() => unknown>(client[each].bind(client))]),
        ),
        cache: (...args) => {
          loads.push(client.cache(...args).then(wrap));
          return loads.at(-1);
        },
      });
    }
    const cache = new MerchantCache(new Merchants(own), own, settings);
    caches.push(cache);
    const load = async () => {
      await cache.find("m", "linearizable");
      await Promise.allSettled(loads);
    };
    return { cache, own, loads, load };
  }

  /** A cache whose watch has stalled, and that has not noticed yet. */
  async function stalled(cache) {
    await cache.stop();
    return { revision: cache.revision, isStale: false, get: (key) => cache.get(key), stop() {} };
  }

  it("misses until it is loaded, and then serves bounded reads without a request", async () => {
    const { cache, own, loads } = service();
    const merchant = { id: "m", ...named("first") };
    expect(await cache.find("m", "bounded")).toEqual({ merchant, isHit: false });
    await Promise.all(loads);
    expect(await cache.find("m", "linearizable")).toEqual({ merchant, isHit: true });
    const { read, range } = own.get("shard-1");
    read.mockClear();
    range.mockClear();
    expect(await cache.find("m", "bounded")).toEqual({ merchant, isHit: true });
    expect(await cache.find("other", "bounded")).toEqual({ merchant: undefined, isHit: true });
    expect([...read.mock.calls, ...range.mock.calls]).toEqual([]);
  });

  it("returns another service's write even if the watch has not delivered it", async () => {
    const { cache, load } = service(stalled);
    await load();
    await merchants.put("m", named("second"));
    await merchants.put("new", named("new"));
    expect(await cache.find("m", "linearizable")).toMatchObject({
      merchant: { name: "second" },
      isHit: false,
    });
    expect((await cache.find("new", "linearizable")).merchant?.name).toBe("new");
  });

  it("never returns the copy in a shard that the range has left", async () => {
    const { cache, load } = service(stalled);
    await load();
    await merchants.ranges.move("m", { to: "shard-2" });
    await merchants.put("m", named("moved"));
    expect((await cache.find("m", "linearizable")).merchant?.name).toBe("moved");
  });

  it("follows a move in bounded reads", async () => {
    const { cache, loads, load } = service();
    await load();
    await cache.find("m", "bounded");
    await merchants.ranges.move("m", { to: "shard-2" });
    await merchants.put("m", named("moved"));
    await (await loads[0]).sync();
    expect((await cache.find("m", "bounded")).merchant?.name).toBe("moved");
  });

  it("does not serve bounded reads from a stale cache", async () => {
    const { cache, load } = service(async (view) => ({ ...(await stalled(view)), isStale: true }));
    await load();
    await merchants.put("m", named("second"));
    expect(await cache.find("m", "bounded")).toMatchObject({
      merchant: { name: "second" },
      isHit: false,
    });
  });

  it("lets every service read each write while the range moves back and forth", async () => {
    const services = [service(), service()];
    let isMoving = true;
    const move = async () => {
      for (const to of ["shard-2", "shard-1", "shard-2"]) await merchants.ranges.move("m", { to });
    };
    const moves = move().finally(() => (isMoving = false));
    for (let round = 0; ; round++) {
      expect((await merchants.put("m", named(`round ${round}`))).kind).toBe("committed");
      for (const { cache } of services) {
        expect((await cache.find("m", "linearizable")).merchant?.name).toBe(`round ${round}`);
        expect((await cache.find("m", "bounded")).merchant).toBeDefined();
      }
      if (!isMoving) break;
    }
    await moves;
  });

  it("bypasses a shard that exceeds the size limit, without reloading it on every read", async () => {
    const { cache, loads, load } = service(undefined, { maxBytes: 100 });
    await load();
    for (const consistency of ["linearizable", "bounded"] as const) {
      expect(await cache.find("m", consistency)).toMatchObject({
        merchant: { name: "first" },
        isHit: false,
      });
    }
    expect(loads).toHaveLength(1);
  });
});
