import { mkdtemp, rm } from "node:fs/promises";
import { openWal } from "@quorate/wal";

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const directory = await mkdtemp("replica-log-");
const wal = await openWal({ directory });

await wal.append(["a", "b", "stale", "stale"].map(bytes));
// One write to the disk for these two: no need to await the first.
await Promise.all([wal.truncateAfter(2), wal.append([bytes("c")])]);
await wal.dropBefore(2);
console.log(wal.firstIndex, wal.lastIndex, wal.durableIndex); // 2 3 3

await wal.close();
await rm(directory, { recursive: true });
