// Lock records, written to every lock store that persists them.
import assert from "node:assert/strict";
import { FIFTY_YEARS_MS } from "./writing.mjs";

/** `orders/7` has a holder and a waiter, and `menu` has two readers. Returns their sessions and tokens. */
export async function writeLocks(store) {
  const held = {};
  for (const [name, queue, role] of [
    ["ada", "orders/7", "exclusive"],
    ["bob", "orders/7", "exclusive"],
    ["cyd", "menu", "shared"],
    ["dan", "menu", "shared"],
  ]) {
    const { id: sessionId } = await store.openSession(FIFTY_YEARS_MS);
    const blockers = { roles: role === "shared" ? "exclusive" : "any", limit: 1 };
    const id = `${sessionId}.1`;
    const { token } = await store.join({ queue, sessionId, id, role, metadata: `${name} in Köln`, blockers });
    assert.equal(typeof token, "bigint");
    held[name] = { id, sessionId, token: String(token) };
  }
  return JSON.stringify(held);
}
