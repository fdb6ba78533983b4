// Usage: write-log.mjs DIRECTORY. Writes a log of several segments, with a log ID and end markers.
import { openWal } from "@quorate/wal";

const wal = await openWal({ directory: process.argv[2], segmentBytes: 4096 });
for (let index = 1; index <= 100; index++) {
  await wal.append([Buffer.from(`record ${index}`.padEnd(100))]);
}
await wal.close();
