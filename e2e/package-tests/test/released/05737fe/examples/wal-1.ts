import { mkdtemp, rm } from "node:fs/promises";
import { openWal } from "@quorate/wal";

const directory = await mkdtemp("orders-log-");
const wal = await openWal({ directory });

const index = await wal.append([new TextEncoder().encode("two noodles, one tea")]);
console.log(`record ${index} is on disk`);

for await (const { index, record } of wal.read(wal.firstIndex)) {
  console.log(index, new TextDecoder().decode(record));
}
await wal.close();
await rm(directory, { recursive: true });
