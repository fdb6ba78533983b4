// Writes `stored`: a storage node that stored a file without a key, and then started once with one.
// Its marker is encrypted, and its replica is not.
import { EncryptedFileSystem, secretKey } from "@quorate/encryption";
import { createFileSystem, createStorageNode } from "@quorate/file-system";
import { createMemoryNetwork } from "@quorate/transport";
import { openKv } from "../../b963372/writing.mjs";

const { kv, stop } = await openKv("stored/names");
const transport = createMemoryNetwork().transport("n1");
await transport.start();
const options = { directory: "stored/blocks" };

const plain = createStorageNode(options, { kv, transport });
await plain.start();
await createFileSystem({ copies: 1 }, { kv, transport }).writeFile("/plain", "plain\n".repeat(20_000));
await plain.stop();

const fileSystem = new EncryptedFileSystem({ keys: secretKey("2025", Buffer.alloc(32, 7)), allowPlain: true });
const migrating = createStorageNode(options, { kv, transport, fileSystem });
await migrating.start();
await migrating.stop();
await stop();
process.exit();
