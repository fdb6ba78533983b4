import { openWal } from "@quorate/wal";

/** Run by system.long.test.ts: appends numbered records and prints each index once it is durable. */
const wal = await openWal({ directory: process.argv[2]!, segmentBytes: 64 * 1_024 });

async function append(): Promise<never> {
  for (;;) {
    const record = Buffer.alloc(4 + ((wal.lastIndex * 37) % 3_000));
    record.writeUInt32LE(wal.lastIndex + 1, 0);
    const index = await wal.append([record]);
    // A full pipe must make this process wait. A synchronous write would throw EAGAIN.
    await new Promise((resolve) => process.stdout.write(`${index}\n`, resolve));
  }
}

await Promise.all(Array.from({ length: 8 }, append));
