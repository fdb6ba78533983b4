import { rm } from "node:fs/promises";
import { join } from "node:path";
import { fetchAsAdmin } from "@quorate/test-kit/operator";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { BuiltCommand } from "@quorate/test-kit/built-command";
import { COMMAND } from "../../src/all-in-one.ts";
import { releases, unpacked } from "./releases.ts";

/** A test starts a whole cluster twice, which takes minutes on a slow and busy machine. */
const TIMEOUT_MS = 600_000;
const DISTRICTS = ["Altona", "Barmbek", "Harburg"];

/** The orders that `data/fill-cluster.mjs` placed. */
const PLACED = Array.from({ length: 120 }, (_, at) => {
  const [quantity, priceCents] = [1 + (at % 4), 500 + at];
  return {
    id: idOf(at),
    merchantId: `m${at % 7}`,
    customerId: `c${at % 11}`,
    district: DISTRICTS[at % 3]!,
    items: [{ dish: at % 2 ? "Ramen" : "Käsespätzle", quantity, priceCents }],
    totalCents: quantity * priceCents,
  };
});
/** The one that came before them, by POST and under an `Idempotency-Key`. */
const EXAMPLE = {
  merchantId: "ramen-ya",
  customerId: "you",
  district: "Altona",
  items: [{ dish: "Ramen", quantity: 1, priceCents: 1_320 }],
};

const clusters = [
  ...releases("data").flatMap((kept) => ["raft", "paxos"].map((name) => [kept, name] as const)),
  // Whose shards share a log.
  ...releases("clusters").map((kept) => [kept, "raft"] as const),
].map(([kept, consensus]) => ({ release: kept.release, kept, consensus }));

const quorate = new BuiltCommand(COMMAND);

afterAll(() => quorate.killAll());

describe.each(clusters)(
  "a cluster of $release on $consensus is started again",
  ({ kept, consensus }) => {
    let folder: string;

    beforeAll(async () => {
      folder = await unpacked(kept, [`cluster-${consensus}`]);
    });

    afterAll(async () => {
      await quorate.killAll();
      await rm(folder, { recursive: true });
    });

    function up() {
      const data = join(folder, `cluster-${consensus}`);
      const small = ["--no-workload", "--services", "1", "--dispatchers", "0"];
      return quorate.start("up", ...small, "--port", "0", "--data", data);
    }

    it(
      "with each order, list, key and count; it takes more, and has these the next time",
      { timeout: TIMEOUT_MS },
      async () => {
        const first = up();
        const url = await first.url();
        await expectOrders(url);
        expect(await get(url, "/config")).toMatchObject({
          revision: 1,
          features: { acceptOrders: true },
        });
        expect(await get(url, "/live")).toMatchObject(counted(PLACED));

        const more = { ...PLACED[0]!, id: idOf(120) };
        const { id, totalCents: _, ...body } = more;
        expect(await send(url, "PUT", `/orders/${id}`, body)).toMatchObject(more);
        // The counting process resumes at its checkpoint: what it counted then is not counted again.
        await vi.waitFor(
          async () => expect(await get(url, "/live")).toMatchObject(counted([...PLACED, more])),
          { timeout: 60_000, interval: 200 },
        );
        expect(await first.interrupt()).toBe(0);

        const second = up();
        const urlNow = await second.url();
        expect(await get(urlNow, `/orders/${id}`)).toMatchObject(more);
        await expectOrders(urlNow, [more]);
        expect(await second.interrupt()).toBe(0);
      },
    );
  },
);

async function expectOrders(url: string, more: typeof PLACED = []): Promise<void> {
  const all = [...PLACED, ...more];
  const read = await Promise.all(all.map(({ id }) => get(url, `/orders/${id}`)));
  expect(read).toMatchObject(all);
  for (let merchant = 0; merchant < 7; merchant++) {
    const own = all.filter(({ merchantId }) => merchantId === `m${merchant}`);
    const { orders } = (await get(url, `/merchants/m${merchant}/orders?limit=100`)) as {
      readonly orders: readonly { readonly id: string; readonly totalCents: number }[];
    };
    const listed = orders.map(({ id, totalCents }) => [id, totalCents]);
    expect(new Map(listed as [string, number][])).toEqual(
      new Map(own.map(({ id, totalCents }) => [id, totalCents])),
    );
    expect(listed).toHaveLength(own.length);
  }
  const list = await get(url, "/merchants/ramen-ya/orders");
  const again = await send(url, "POST", "/orders", EXAMPLE, { "idempotency-key": "example" });
  expect(list).toMatchObject({ orders: [{ id: (again as { readonly id: string }).id }] });
  expect(await get(url, "/merchants/ramen-ya/orders")).toEqual(list);
}

/** What `/live` says of these orders and the example. */
function counted(orders: typeof PLACED): object {
  const all = [...orders, { district: EXAMPLE.district, totalCents: 1_320 }];
  const sum = (some: typeof all) => ({
    orders: some.length,
    revenueCents: some.reduce((total, { totalCents }) => total + totalCents, 0),
  });
  const districts = DISTRICTS.map((district) => ({
    district,
    ...sum(all.filter((order) => order.district === district)),
  }));
  return { ...sum(all), districts };
}

function idOf(at: number): string {
  return `released-${String(at).padStart(3, "0")}`;
}

async function get(url: string, path: string): Promise<unknown> {
  return (await fetchAsAdmin(url + path)).json();
}

async function send(
  url: string,
  method: string,
  path: string,
  body: object,
  headers: Readonly<Record<string, string>> = {},
): Promise<unknown> {
  const answer = await fetch(url + path, {
    method,
    headers: { "content-type": "application/json", ...headers },
    body: JSON.stringify(body),
  });
  return answer.json();
}
