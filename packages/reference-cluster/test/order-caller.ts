/**
 * Fills a cart, places orders until SIGTERM, and then compares the stored orders with the responses.
 * It runs as its own process on a simulated machine. Its only argument is the gateway's URL.
 */
const [url = ""] = process.argv.slice(2);
const CALLERS = 8;
const TIMEOUT_MS = 15_000;
const MERCHANT = "ramen-ya";
const headers = { authorization: `Bearer ${process.env["QUORATE_TOKEN"]}` };

const placed = new Map<string, string>();
const failures: Record<string, number> = {};
const ending = new AbortController();
process.once("SIGTERM", () => ending.abort());

/** Retries each order until it is placed. The idempotency key prevents duplicates. */
async function call(caller: number): Promise<void> {
  for (let count = 0; !ending.signal.aborted;) {
    const key = `${caller}-${count}`;
    const order = {
      merchantId: MERCHANT,
      customerId: key,
      district: "Altona",
      items: [{ dish: "Ramen", quantity: 1, priceCents: 1_320 }],
    };
    const answer = await fetch(`${url}/orders`, {
      method: "POST",
      headers: { ...headers, "content-type": "application/json", "idempotency-key": key },
      body: JSON.stringify(order),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    }).catch((error: Error) => error);
    if (answer instanceof Response && answer.ok) {
      placed.set(key, ((await answer.json()) as { id: string }).id);
      count++;
      if (placed.size % 100 === 0) process.stdout.write(`${placed.size} placed\n`);
    } else {
      const why = answer instanceof Response ? String(answer.status) : answer.name;
      failures[why] = (failures[why] ?? 0) + 1;
      if (answer instanceof Response) await answer.arrayBuffer();
    }
  }
}

/** Lists all stored orders by their idempotency keys. */
async function read(): Promise<Map<string, string[]>> {
  const found = new Map<string, string[]>();
  for (let before = ""; ;) {
    const answer = await fetch(`${url}/merchants/${MERCHANT}/orders?limit=1000${before}`, {
      headers,
    });
    if (!answer.ok) throw new Error(`the orders cannot be read: ${answer.status}`);
    const page = (await answer.json()) as { orders: { id: string }[]; next?: string };
    for (const { id } of page.orders) {
      const order = (await (await fetch(`${url}/orders/${id}`, { headers })).json()) as {
        customerId: string;
      };
      found.set(order.customerId, [...(found.get(order.customerId) ?? []), id]);
    }
    if (page.next === undefined) return found;
    before = `&before=${page.next}`;
  }
}

const CART = `${url}/carts/ada`;
const filled = await fetch(`${CART}/items/Tea`, {
  method: "PUT",
  headers: { ...headers, "content-type": "application/json" },
  body: JSON.stringify({ quantity: 2, priceCents: 300 }),
});
if (!filled.ok) throw new Error(`the cart is not filled: ${await filled.text()}`);
await Promise.all(Array.from({ length: CALLERS }, (_, caller) => call(caller)));
const found = await read();
const lost = [...placed].filter(([key, id]) => !found.get(key)?.includes(id));
const doubled = [...found].filter(([, ids]) => ids.length > 1);
const { items: cart } = (await (await fetch(CART, { headers })).json()) as { items: unknown };
const result = { acknowledged: placed.size, found: found.size, lost, doubled, failures, cart };
process.stdout.write(`result ${JSON.stringify(result)}\n`);
