/**
 * Reads an encrypted queue backlog and encrypted file-system blocks after a restart, so that no
 * index is cached. Each case has rows for its speed, its CPU time and the bytes read from the disk.
 */
import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type BenchOptions, defineBench, measured, median, type Row } from "@quorate/bench";
import { EncryptedFileSystem, secretKey } from "@quorate/encryption";
import { createFileSystem, createStorageNode } from "@quorate/file-system";
import { startLocalKv } from "@quorate/kv/local";
import { createMessageQueue } from "@quorate/message-queue";
import { type FileSystem, systemFileSystem } from "@quorate/runtime";
import { createMemoryNetwork } from "@quorate/transport";

const MESSAGE_BYTES = 10_000;
const PUBLISH_CONCURRENCY = 100;
const WARM_UP_BYTES = 20e6;
const KEYS = secretKey("bench", randomBytes(32));

/** The environment of one run. */
interface Setup {
  readonly directory: string;
  readonly bytes: number;
  /** Returns a file system with empty caches. */
  readonly newFileSystem: () => FileSystem;
  /** Runs and measures the reading. */
  readonly measure: (read: () => Promise<void>) => Promise<void>;
}

interface Cost {
  /** MB per second. */
  readonly value: number;
  readonly cpuMsPerMb: number;
  readonly diskBytesPerByte: number;
}

async function readBacklog({ directory, bytes, newFileSystem, measure }: Setup): Promise<void> {
  const count = bytes / MESSAGE_BYTES;
  const writer = await createMessageQueue({ directory }, { fileSystem: newFileSystem() });
  await writer.createTopic("orders", { partitions: 1 });
  const orders = writer.topic("orders");
  const publish = (): Promise<unknown> => orders.publish({ value: "x".repeat(MESSAGE_BYTES) });
  for (let sent = 0; sent < count; sent += PUBLISH_CONCURRENCY) {
    await Promise.all(Array.from({ length: PUBLISH_CONCURRENCY }, publish));
  }
  await writer.close();

  const reader = await createMessageQueue({ directory }, { fileSystem: newFileSystem() });
  await measure(async () => {
    let received = 0;
    for await (const { messages } of reader.topic("orders").subscribe({ group: "billing" })) {
      received += messages.length;
      if (received >= count) break;
    }
  });
  await reader.close();
}

async function readBlocks({ directory, bytes, newFileSystem, measure }: Setup): Promise<void> {
  const store = await startLocalKv();
  const kv = await store.client();
  const network = createMemoryNetwork();
  const transport = network.transport("client");
  await transport.start();
  const files = createFileSystem({}, { kv, transport });
  const withNode = async (use: () => Promise<unknown>): Promise<void> => {
    const dependencies = { kv, transport: network.transport("n1"), fileSystem: newFileSystem() };
    const node = createStorageNode({ directory }, dependencies);
    await dependencies.transport.start();
    await node.start();
    await use();
    await node.stop();
    await dependencies.transport.stop();
  };
  await withNode(() => files.writeFile("/video", randomBytes(bytes), { copies: 1 }));
  await withNode(() =>
    measure(async () => {
      let received = 0;
      for await (const chunk of files.read("/video")) received += chunk.length;
      if (received !== bytes) throw new Error(`read ${received} of ${bytes} bytes`);
    }),
  );
  await transport.stop();
  await store.stop();
}

async function costOf(
  workload: (setup: Setup) => Promise<void>,
  bytes: number,
  isEncrypted: boolean,
): Promise<Cost> {
  let diskBytes = 0;
  const disk: FileSystem = {
    ...systemFileSystem,
    async open(path, options) {
      const file = await systemFileSystem.open(path, options);
      const read = file.read.bind(file);
      file.read = async (into, position) => {
        const count = await read(into, position);
        diskBytes += count;
        return count;
      };
      return file;
    },
  };
  let cost: Cost | undefined;
  const directory = await mkdtemp(join(tmpdir(), "quorate-encrypted-reads-"));
  try {
    await workload({
      directory,
      bytes,
      newFileSystem: () =>
        isEncrypted ? new EncryptedFileSystem({ keys: KEYS, fileSystem: disk }) : disk,
      async measure(read) {
        diskBytes = 0;
        const startCpu = process.cpuUsage();
        const startMs = performance.now();
        await read();
        const { user, system } = process.cpuUsage(startCpu);
        cost = {
          value: bytes / 1_000 / (performance.now() - startMs),
          cpuMsPerMb: (1_000 * (user + system)) / bytes,
          diskBytesPerByte: diskBytes / bytes,
        };
      },
    });
  } finally {
    await rm(directory, { recursive: true });
  }
  if (!cost) throw new Error("the workload measured nothing");
  return cost;
}

async function compare(
  options: BenchOptions,
  name: string,
  workload: (setup: Setup) => Promise<void>,
  megabytes: number,
): Promise<readonly Row[]> {
  const encrypted: Cost[] = [];
  const plain: Cost[] = [];
  const runInto = (costs: Cost[]) => async (): Promise<Cost> => {
    // The first run would otherwise pay for compiling the code that both sides share.
    if (encrypted.length === 0 && !options.quick) await costOf(workload, WARM_UP_BYTES, true);
    const cost = await costOf(workload, megabytes * 1e6, costs === encrypted);
    costs.push(cost);
    return cost;
  };
  const speed = await measured(options, {
    case: `reading ${name} of ${megabytes} MB`,
    unit: "MB/s",
    ours: runInto(encrypted),
    peers: { "not encrypted": runInto(plain) },
    goal: ({ ours, peers }) => {
      const goal = peers["not encrypted"] / 2;
      return { goal, met: ours >= goal };
    },
  });
  if (!speed) return [];
  const row = (label: string, unit: string, field: keyof Cost): Row => ({
    case: `${speed.case}: ${label}`,
    unit,
    value: median(encrypted.map((cost) => cost[field])),
    peers: { "not encrypted": median(plain.map((cost) => cost[field])) },
  });
  return [
    speed,
    row("CPU time", "ms/MB", "cpuMsPerMb"),
    row("bytes read from disk", "per byte", "diskBytesPerByte"),
  ];
}

export default defineBench(async (options) => [
  ...(await compare(options, "a queue backlog", readBacklog, options.quick ? 1 : 40)),
  ...(await compare(options, "a file", readBlocks, options.quick ? 1 : 200)),
]);
