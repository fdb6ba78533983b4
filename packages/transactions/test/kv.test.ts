import { scan, utf8, withPrefix } from "@quorate/kv";
import { type LocalKv, startLocalKv } from "@quorate/kv/local";
import { VirtualClock } from "@quorate/runtime/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import {
  createTransactions,
  kv,
  kvDecisions,
  type KvHandle,
  type TransactionKv,
} from "../src/index.ts";

type Handles = Record<"orders" | "stock", KvHandle>;

const INVALID = { kind: "rejected", cause: { code: "invalid-option" } };
const CONFLICT = { kind: "rejected", cause: { code: "conflict" } };
const UNAVAILABLE = { kind: "rejected", reason: "unavailable" } as const;

let stores: readonly LocalKv[];
let orders: Awaited<ReturnType<LocalKv["client"]>>;
let stock: typeof orders;

beforeAll(async () => {
  stores = await Promise.all([startLocalKv(), startLocalKv()]);
  orders = await stores[0]!.client();
  stock = await stores[1]!.client();
});

beforeEach(async () => {
  await Promise.all([orders.delete(withPrefix("")), stock.delete(withPrefix(""))]);
});

afterAll(async () => {
  await Promise.all(stores.map((store) => store[Symbol.asyncDispose]()));
});

/** `orders` commits together with the decision, and `stock` is prepared. */
function run<T>(work: (handles: Handles) => Promise<T>, retries = 0) {
  const participants = { orders: kv(orders), stock: kv(stock) };
  const tx = createTransactions({ name: "shop", decisions: kvDecisions(orders), participants });
  return tx.run(work, { retries, timeoutMs: 600_000 });
}

async function keysOf(client: TransactionKv, prefix: string): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const { key } of scan(client, withPrefix(prefix))) keys.push(utf8(key));
  return keys;
}

/** Prepares a branch in `stock` without a coordinator. */
async function prepare(name: string, work: (handle: KvHandle) => Promise<unknown>) {
  const branch = await kv(stock).begin(name);
  await work(kv(stock).handle((call) => call(branch)));
  await branch.prepare();
}

/** Calls `before` ahead of each transaction. If it returns an outcome, nothing is written. */
function intercept(
  client: TransactionKv,
  before: () => Promise<typeof UNAVAILABLE | undefined>,
): TransactionKv {
  return {
    get: (key) => client.get(key),
    range: (keys, options) => client.range(keys, options),
    delete: (keys) => client.delete(keys),
    transaction: async (transaction) => (await before()) ?? client.transaction(transaction),
  };
}

const numbered = (count: number) => Array.from({ length: count }, (_, at) => `key/${at}`);
const putAll = (t: KvHandle, count: number) =>
  Promise.all(numbered(count).map((key) => t.put(key, "value")));

describe("the kv participant", () => {
  const buy = (id: string) => async (t: Handles) => {
    const left = Number(await t.stock.get("soups"));
    if (left === 0) throw new Error("sold out");
    await t.stock.put("soups", String(left - 1));
    await t.orders.put(`order/${id}`, "soup");
    return left - 1;
  };
  const buyConcurrently = (retries: number) =>
    Promise.all(numbered(50).map((id) => run(buy(id), retries)));

  it("writes in both stores or in neither, and leaves no locks", async () => {
    await stock.put("soups", "1");
    expect(await run(buy("first"))).toMatchObject({ kind: "committed", value: 0 });
    expect(await run(buy("second"))).toMatchObject({ reason: "rolled back: sold out" });
    expect(await run((t) => t.stock.get("soups"))).toMatchObject({ value: "0" });
    expect(await keysOf(orders, "order/")).toEqual(["order/first"]);
    expect(await keysOf(stock, "")).toEqual(["soups"]);
  });

  it("rejects the losers among 50 concurrent buyers with a conflict", async () => {
    await stock.put("soups", "100");
    const losers = (await buyConcurrently(0)).filter(({ kind }) => kind !== "committed");
    expect(losers.length).toBeLessThan(50);
    for (const loser of losers) expect(loser).toMatchObject(CONFLICT);
    expect(await stock.getString("soups")).toBe(String(50 + losers.length));
    expect(await keysOf(orders, "order/")).toHaveLength(50 - losers.length);
  });

  it.for([50, 10])("sells exactly %i items to 50 buyers that retry", async (count) => {
    await stock.put("soups", String(count));
    const outcomes = await buyConcurrently(1_000);
    expect(outcomes.filter(({ kind }) => kind === "committed")).toHaveLength(count);
    expect(await stock.getString("soups")).toBe("0");
    expect(await keysOf(orders, "order/")).toHaveLength(count);
  });

  it.for(["orders", "stock"] as const)("retries after a key in %s has changed", async (name) => {
    let runs = 0;
    const work = async (t: Handles) => {
      await t[name].get("key");
      if (++runs < 3) await { orders, stock }[name].put("key", "changed");
      if (runs === 2) await t[name].get("key");
    };
    expect(await run(work, 2)).toMatchObject({ kind: "committed" });
    expect(runs).toBe(3);
  });

  it("prevents write skew: prepared readers share a key, and exclude its writers", async () => {
    for (const name of ["a", "b"]) await prepare(name, (t) => t.get("key"));
    const write = (key: string) => run((t) => t.stock.put(key, "new"));
    expect(await write("ke")).toMatchObject({ kind: "committed" });
    await kv(stock).finish("a", "commit");
    expect(await write("key")).toMatchObject(CONFLICT);
    await kv(stock).finish("b", "abort");
    expect(await write("key")).toMatchObject({ kind: "committed" });
    expect(await keysOf(stock, "")).toEqual(["ke", "key"]);
  });

  it("excludes readers from a prepared write", async () => {
    await prepare("a", (t) => t.put("key", "new"));
    expect(await run((t) => t.stock.get("key"))).toMatchObject(CONFLICT);
  });

  it.for(["commit", "abort"] as const)(
    "excludes direct writes from the keys of a prepared branch, until its %s",
    async (verdict) => {
      await prepare("a", (t) => Promise.all([t.get("read"), t.put("written", "new")]));
      const conflict = { kind: "rejected", reason: "conflict" };
      const write = () => Promise.all(["read", "written"].map((key) => stock.put(key, "direct")));
      expect(await write()).toEqual([conflict, conflict]);
      await kv(stock).finish("a", verdict);
      expect(await write()).toMatchObject([{ kind: "committed" }, { kind: "committed" }]);
    },
  );

  it.for(["orders", "stock"] as const)("rejects what %s cannot store", async (name) => {
    const bytes = Uint8Array.of(0xff);
    await { orders, stock }[name].put("binary", bytes);
    const calls: ((handle: KvHandle) => Promise<unknown>)[] = [
      ...[1, undefined, "a\uD800"].map((bad) => (t: KvHandle) => t.put("key", bad as never)),
      ...[NaN, undefined, "", bytes, "\uDC00"].map(
        (bad) => (t: KvHandle) => t.put(bad as never, "value"),
      ),
      async (t) => void t.put("not awaited", 1 as never),
      (t) => t.get("\uD800"),
      (t) => t.get("binary"),
      (t) => t.delete("transactions/locks/key"),
      (t) => t.put("key", "x".repeat(2 ** 21)),
      (t) => putAll(t, 128),
      (t) => Promise.all(numbered(65).map((key) => t.get(key))),
    ];
    for (const call of calls) {
      expect(await run((t) => call(t[name])), String(call)).toMatchObject(INVALID);
    }
    expect(await keysOf(stock, "transactions/")).toEqual([]);
  });

  it.for(["orders", "stock"] as const)(
    "accepts bytes, null and numeric keys in %s",
    async (name) => {
      const store = { orders, stock }[name];
      const put = (key: unknown, value: unknown) =>
        run((t) => t[name].put(key as never, value as never));
      await put(7, Buffer.from("\u{1F372}"));
      expect(await store.getString("7")).toBe("\u{1F372}");
      await put(Buffer.from("7"), null);
      expect(await store.get("7")).toBeUndefined();
      // The record of a prepared branch holds only text.
      const isPrepared = name === "stock";
      const outcome = await put("binary", Uint8Array.of(0xff));
      expect(outcome).toMatchObject(isPrepared ? INVALID : { kind: "committed" });
      expect((await store.get("binary"))?.value[0]).toBe(isPrepared ? undefined : 0xff);
    },
  );

  it("stores the key __proto__", async () => {
    await run(async (t) => {
      for (const key of ["__proto__", "\uFFFD"]) await t.stock.put(key, "value");
    });
    expect(await keysOf(stock, "")).toEqual(["__proto__", "\uFFFD"]);
  });

  it.for([63, 64, 127])("commits a prepared branch with %i keys", async (count) => {
    expect(await run((t) => putAll(t.stock, count))).toMatchObject({ kind: "committed" });
    expect(await keysOf(stock, "")).toEqual(numbered(count).toSorted());
  });

  it("does not repeat the writes of a large commit that was interrupted", async () => {
    await prepare("a", (t) => putAll(t, 100));
    let calls = 0;
    const failing = intercept(stock, async () => (++calls === 2 ? UNAVAILABLE : undefined));
    await expect(kv(failing).finish("a", "commit")).rejects.toMatchObject({ code: "unavailable" });
    await run((t) => t.stock.put("key/0", "new"));
    await kv(stock).finish("a", "commit");
    expect(await stock.getString("key/0")).toBe("new");
    expect(await keysOf(stock, "")).toHaveLength(100);
  });

  it("lists branches whose records exceed one response, and reports a corrupt one", async () => {
    const record = JSON.stringify({ atMs: 0, writes: { key: "x".repeat(2 ** 20) } });
    for (const name of numbered(9)) await stock.put(`transactions/prepared/${name}`, record);
    await stock.put("transactions/prepared/bad", "{");
    expect(await kv(stock).inDoubt("")).toHaveLength(10);
    await expect(kv(stock).finish("bad", "commit")).rejects.toThrow(/prepared.bad.*corrupt/);
  });

  it("rejects a client that was not awaited", () => {
    for (const create of [kv, kvDecisions]) {
      expect(() => create(Promise.resolve(stock) as never)).toThrow("client must be");
    }
  });
});

describe("kvDecisions", () => {
  const PREFIX = "transactions/decisions/";

  async function decideLongAgo(keys: readonly string[]): Promise<VirtualClock> {
    const clock = new VirtualClock();
    await Promise.all(keys.map((key) => kvDecisions(orders, clock).decide([key], "abort")));
    await clock.advance(1_000);
    return clock;
  }

  it("prunes only old keys under the prefix that are not excepted", async () => {
    const decisions = kvDecisions(orders, await decideLongAgo([...numbered(300), "other"]));
    await decisions.decide(["key/young"], "abort");
    await decisions.prune!("key/", 500, ["key/299", "key/yes"]);
    const keys = (await decisions.list("")).map(({ key }) => key);
    expect(keys).toEqual(["key/299", "key/young", "other"]);
  });

  it("does not prune a key that was written again during the pass", async () => {
    const clock = await decideLongAgo(["a", "b"]);
    const racing = intercept(orders, async () => {
      await orders.put(`${PREFIX}a`, JSON.stringify({ decision: "new", atMs: clock.wallTime() }));
      return undefined;
    });
    await kvDecisions(racing, clock).forget("", 500);
    expect(await keysOf(orders, PREFIX)).toEqual([`${PREFIX}a`]);
  });

  it("reports a delete that failed", async () => {
    const failing = intercept(orders, async () => UNAVAILABLE);
    const pruning = kvDecisions(failing, await decideLongAgo(["a"])).forget("", 500);
    await expect(pruning).rejects.toMatchObject({ code: "unavailable" });
  });

  it("reports and retains a corrupt record, and prunes the others", async () => {
    const decisions = kvDecisions(orders, await decideLongAgo(["b"]));
    await orders.put(`${PREFIX}a`, "{}");
    await expect(decisions.find(["a"])).rejects.toThrow("corrupt");
    await expect(decisions.decide(["a"], "abort")).rejects.toThrow("corrupt");
    await expect(decisions.forget("", 500)).rejects.toThrow("corrupt");
    expect(await decisions.list("")).toMatchObject([{ key: "a" }]);
  });

  it("rejects a decision that is too large as invalid", async () => {
    const deciding = kvDecisions(orders).decide(["a"], "x".repeat(2 ** 21));
    await expect(deciding).rejects.toMatchObject({ code: "invalid-option" });
  });
});
