import { createShardAdmin, createShardedKv, inNamespace } from "@quorate/sharding";
import { expect } from "vitest";
import { fill, ITEMS, LARGEST, sizesOf, startStore, sum, times } from "./kv.rows.ts";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

async function start(lab: Lab) {
  const [a, b] = [await startStore(lab, ["a"]), await startStore(lab, ["b"])];
  const groups = inNamespace({ a: a.kv, b: b.kv }, "shop/");
  const admin = createShardAdmin({ groups }, { clock: lab.clock });
  await admin.initialize("a");
  return { admin, db: createShardedKv({ groups }, { clock: lab.clock }), b: b.kv };
}

function moving(count, size) {
  return {
    name: `a move of ${count} × ${size} bytes`,
    bytes: 2 * count * size,
    async prepare(lab) {
      const { admin, db } = await start(lab);
      await fill(db, times(count, size));
      return async () =>
        expect(await admin.move("item/", { to: "b" })).toMatchObject({ keys: count });
    },
  };
}

const SIZES = [...times(20, 1), LARGEST, ...times(100, 50_000)];

export const rows: Rows = {
  transfers: [
    moving(1_000, 8_000),
    moving(4, LARGEST),
    {
      name: "a move that catches up with the largest values",
      bytes: 3 * 5 * LARGEST,
      async prepare(lab) {
        const { admin, db } = await start(lab);
        await fill(db, times(101, 1));
        return async () => {
          // The move pauses for 20 s after its first page, while the changes accumulate.
          const move = admin.move("item/", { to: "b", keysPerSecond: 5 });
          for (let at = 0; at < 5; at++) await db.put(`item/0${at}`, Buffer.alloc(LARGEST));
          expect(await move).toMatchObject({ kind: "moved" });
        };
      },
    },
    {
      name: "an adoption, and a scan of two ranges",
      bytes: 3 * sum(SIZES),
      async prepare(lab) {
        const { admin, db, b } = await start(lab);
        await admin.split("item/10050");
        await fill({ put: (key, value) => b.put(`shop/${key}`, value) }, SIZES);
        return async () => {
          expect(await admin.adopt("b")).toBe(SIZES.length);
          expect(await sizesOf(db.scan(ITEMS))).toEqual(SIZES);
        };
      },
    },
  ],
  freezes: [],
};
