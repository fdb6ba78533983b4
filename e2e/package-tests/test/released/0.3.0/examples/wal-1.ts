import { rm } from "node:fs/promises";
import { openWal } from "@quorate/wal";

let wal = await openWal({ directory: "orders-log" });
const last = await wal.append([Buffer.from("two noodles"), Buffer.from("one tea")]);
console.log(`all records up to ${last} are on disk`);
await wal.close();

wal = await openWal({ directory: "orders-log" }); // the same call recovers after a crash
for await (const { index, record } of wal.read(wal.firstIndex)) {
  console.log(index, Buffer.from(record).toString());
}
await wal.close();
await rm("orders-log", { recursive: true });
