import { createCipheriv, generateKeyPairSync, randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineBench, measured } from "@quorate/bench";
import { type FileSystem, systemFileSystem, systemRandom } from "@quorate/runtime";
import { openWal } from "@quorate/wal";
import { EncryptedFileSystem, rsaKeys } from "../src/index.ts";
import { FRAME_HEADER_BYTES, type FrameHeader, sealFrame } from "../src/frame.ts";

const MIB = 1_048_576;
const FRAME: Uint8Array = randomBytes(65_536);
const HEADER: FrameHeader = {
  at: 8_192,
  kind: "data",
  keyNumber: 0,
  position: 0,
  length: FRAME.length,
  durable: 0,
};
/** Reused for each frame, as an encrypted file reuses its buffers. */
const SEALED: Buffer = Buffer.alloc(FRAME_HEADER_BYTES + FRAME.length);
const KEY: Uint8Array = randomBytes(32);
const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2_048 });
const KEYS = rsaKeys({ bench: privateKey }, { current: "bench" });
const RECORD: Uint8Array = randomBytes(1_024);
const CLIENTS = 64;

/** Returns MiB per second of CPU time. */
function rate(mebibytes: number, encrypt: () => unknown): { value: number } {
  const before = process.cpuUsage();
  for (let done = 0; done < mebibytes * MIB; done += FRAME.length) encrypt();
  const { user, system } = process.cpuUsage(before);
  return { value: (mebibytes * 1e6) / (user + system) };
}

async function appends(count: number, fileSystem: FileSystem): Promise<{ value: number }> {
  const directory = await mkdtemp(join(tmpdir(), "quorate-encryption-"));
  const wal = await openWal({ directory }, { fileSystem, random: systemRandom });
  let done = 0;
  const startMs = performance.now();
  const client = async (): Promise<void> => {
    while (done++ < count) await wal.append([RECORD]);
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  const value = (1_000 * count) / (performance.now() - startMs);
  await wal.close();
  await rm(directory, { recursive: true });
  return { value };
}

export default defineBench(async (options) => {
  const mebibytes = options.quick ? 5 : 1_000;
  const count = options.quick ? 200 : 50_000;
  const encrypted = new EncryptedFileSystem({ keys: KEYS });
  return [
    await measured(options, {
      case: "encrypting writes of 64 KiB",
      unit: "MiB/s",
      ours: async () =>
        rate(mebibytes, () => {
          sealFrame(SEALED, KEY, HEADER, FRAME);
        }),
      peers: {
        "node:crypto alone": async () =>
          rate(mebibytes, () => {
            const cipher = createCipheriv("aes-256-gcm", KEY, randomBytes(12));
            cipher.update(FRAME);
            cipher.final();
            return cipher.getAuthTag();
          }),
      },
      goal: ({ ours, peers }) => {
        const goal = 0.8 * peers["node:crypto alone"];
        return { goal, met: ours >= goal };
      },
    }),
    await measured(options, {
      case: `durable appends of 1 KiB to a log, ${CLIENTS} writers`,
      unit: "appends/s",
      ours: () => appends(count, encrypted),
      peers: { "not encrypted": () => appends(count, systemFileSystem) },
    }),
  ];
});
