// A key directory with two keys, three logs and a file. The keys protect nothing but this fixture.
import { readdir } from "node:fs/promises";
import { createKey, EncryptedFileSystem, KeyFolder, secretKey } from "@quorate/encryption";
import { systemFileSystem } from "@quorate/runtime";
import { openWal } from "@quorate/wal";

await createKey("stored/keys");
const keys = await KeyFolder.open("stored/keys");
const encrypted = new EncryptedFileSystem({ keys });

async function append(directory, from, to, fileSystem) {
  const wal = await openWal({ directory, segmentBytes: 512 }, { fileSystem });
  for (let at = from; at <= to; at++) await wal.append([Buffer.from(`record ${at}`)]);
  await wal.close();
}

// Its first segments have the old key, and its last ones the new key.
await append("stored/both-keys", 1, 20, encrypted);
// Written with the old key, then rotated.
await append("stored/rotated", 1, 40, encrypted);
// Written in plain text, then encrypted in place.
await append("stored/converted", 1, 40, systemFileSystem);

await createKey("stored/keys");
await keys.reload();
await append("stored/both-keys", 21, 40, encrypted);
for (const name of await readdir("stored/rotated")) await encrypted.rotate(`stored/rotated/${name}`);
for (const name of await readdir("stored/converted")) await encrypted.encrypt(`stored/converted/${name}`);

// A file under a symmetric key: overwritten in the middle, truncated, and extended past a gap.
const symmetric = new EncryptedFileSystem({ keys: secretKey("2025", Buffer.alloc(32, 7)) });
const file = await symmetric.open("stored/file", { create: "new" });
await file.write(Buffer.from("0123456789"), 0);
await file.sync();
await file.writeDurably(Buffer.from("abc"), 2);
await file.truncate(8);
await file.writeDurably(Buffer.from("end"), 10);
await file.close();
