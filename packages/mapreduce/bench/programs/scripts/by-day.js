import { mkdirSync, writeFileSync } from "node:fs";
import { forEachRow } from "./rows.js";

const days = new Map();
await forEachRow("orders", ["o_orderkey", "o_orderdate", "o_totalprice"], ([id, day, price]) => {
  if (!day.startsWith("1995")) return;
  if (!days.has(day)) days.set(day, []);
  days.get(day).push(`${JSON.stringify({ id: Number(id), day, price: Number(price) })}\n`);
});

export function write(output) {
  for (const [day, lines] of days) {
    mkdirSync(`${output}/day=${day}`, { recursive: true });
    writeFileSync(`${output}/day=${day}/part.jsonl`, lines.join(""));
  }
}
