import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { EncryptedFileSystem, rsaKeys } from "@quorate/encryption";
import { openWal } from "@quorate/wal";

const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 3072 }); // in production, load a stored key
const keys = rsaKeys({ 2026: privateKey }, { current: "2026" });

const directory = mkdtempSync("log-");
const wal = await openWal({ directory }, { fileSystem: new EncryptedFileSystem({ keys }) });
await wal.append([Buffer.from("the recipe of the soup")]);
for await (const { record } of wal.read(1)) console.log(Buffer.from(record).toString()); // the recipe of the soup
await wal.close();

const [file] = readdirSync(directory);
console.log(readFileSync(join(directory, file)).includes("recipe")); // false
rmSync(directory, { recursive: true });
