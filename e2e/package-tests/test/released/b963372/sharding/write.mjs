// Two stores and the ranges a/ to f/, with five keys each. a/ stays on g1, b/ has moved to g2, and
// the moves of the other four were interrupted at successive steps. A second key space, in a
// namespace of two other stores, has hashed keys.
import assert from "node:assert/strict";
import { createShardAdmin, createShardedKv, hashed, hashedSplits, inNamespace } from "@quorate/sharding";
import { crashPoint, openKv } from "../writing.mjs";

const stores = await Promise.all(["g1", "g2", "h1", "h2"].map((name) => openKv(`stored/${name}`)));
const [g1, g2, h1, h2] = stores.map(({ kv }) => kv);
const admin = createShardAdmin({ groups: { g1, g2 } });
await admin.found("g1");
const db = createShardedKv({ groups: { g1, g2 } });
for (const range of "abcdef") {
  for (let at = 0; at < 5; at++) await db.put(`${range}/${at}`, `Käse ${range}${at}`);
  if (range !== "a") assert(await admin.split(`${range}/`));
}
assert.equal((await admin.move("b/", { to: "g2" })).kind, "moved");

/** Moves a range to g2, and crashes just before `group` would store the ownership state. */
async function interruptMove(start, group, state) {
  const { reached, hang } = crashPoint();
  const groups = { g1, g2 };
  const kv = groups[group];
  const setsState = ({ value }) => value && Buffer.from(value).includes(`"state":"${state}"`);
  groups[group] = {
    read: (...args) => kv.read(...args),
    range: (...args) => kv.range(...args),
    watch: (...args) => kv.watch(...args),
    transaction: (request, options) => (request.success.some(setsState) ? hang() : kv.transaction(request, options)),
  };
  const move = createShardAdmin({ groups }).move(start, { to: "g2" });
  await Promise.race([reached, move.then(() => assert.fail(`the move of ${start} finished`))]);
}

await interruptMove("c/", "g1", "frozen");
await interruptMove("d/", "g1", "moved");
await interruptMove("e/", "g2", "serving");
await interruptMove("f/", "g1", "dropped");
// The copy on g2 no longer matches the source.
await g1.put("c/0", "changed during the move");

const menus = inNamespace({ h1, h2 }, "menus/");
const menusAdmin = createShardAdmin({ groups: menus });
await menusAdmin.found("h1");
const [middle] = hashedSplits(2);
await menusAdmin.split(middle);
await menusAdmin.move(middle, { to: "h2" });
for (let at = 0; at < 10; at++) await createShardedKv({ groups: menus }).put(hashed(`menu/{${at}}`), `menu ${at}`);

for (const store of stores) await store.stop();
process.exit();
