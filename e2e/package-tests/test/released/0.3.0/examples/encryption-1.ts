import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { EncryptedFileSystem, rsaKeys } from "@quorate/encryption";
import { openWal } from "@quorate/wal";

// In production, load a stored key.
const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 3072 });
const keys = rsaKeys({ k1: privateKey }, { current: "k1" });

const directory = mkdtempSync("log-");
const wal = await openWal({ directory }, { fileSystem: new EncryptedFileSystem({ keys }) });
await wal.append([Buffer.from("the recipe of the soup")]);
for await (const { record } of wal.read(1)) console.log(Buffer.from(record).toString());
await wal.close();

const files = readdirSync(directory).map((name) => readFileSync(join(directory, name)));
console.log(files.some((bytes) => bytes.includes("recipe"))); // false
rmSync(directory, { recursive: true });
