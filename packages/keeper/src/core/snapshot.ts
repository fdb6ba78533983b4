// Snapshots and backups have one format: a magic number, a version, and frames that each hold a
// CRC-32 and records. The first frame has everything but the znodes, and an empty frame is the last.
import { ChunkSource } from "@quorate/replication/internal";
// oxlint-disable-next-line no-restricted-imports -- a checksum does no I/O
import { crc32 } from "node:zlib";
import { KeeperError } from "../keeper-error.ts";
import { Reader, Writer } from "../protocol/jute.ts";
import { readAcl, writeAcl } from "./acl.ts";
import { emptyState, type KeeperState } from "./state.ts";
import type { Znode } from "./tree.ts";

/** "QKPR" */
const MAGIC = 0x51_4b_50_52;
const FORMAT = 1;
const FRAME_BYTES = 256 * 1_024;
/** Far above the largest frame, which is the first with all sessions. */
const MAX_FRAME_BYTES = 64 * 1_024 * 1_024;

/** Captures the state before it returns. */
export function writeSnapshot({
  zxid,
  tree,
  sessions,
  origins,
  restore,
}: KeeperState): AsyncIterable<Uint8Array> {
  const output = new Writer()
    .long(zxid)
    .long(restore.id)
    .int(restore.step)
    .boolean(restore.isFinished);
  output.list([...sessions], ([id, { timeoutMs, password, connection }]) =>
    output.long(id).int(timeoutMs).data(password).long(connection),
  );
  output.list([...origins], ([origin, { batches, lastId }]) =>
    output.text(origin).long(batches).long(lastId),
  );
  const paths = [...tree.nodes.keys()];
  // Each is released once it is written, so that a slow snapshot does not keep replaced data alive.
  const nodes = [...tree.nodes.values()].toReversed();
  function* frame(): Generator<Uint8Array> {
    const records = output.take();
    yield new Writer().int(records.length).int(crc32(records)).take();
    if (records.length > 0) yield records;
  }
  async function* chunks(): AsyncGenerator<Uint8Array> {
    yield new Writer().int(MAGIC).int(FORMAT).take();
    yield* frame();
    for (const [at, path] of paths.entries()) {
      writeZnode(output, path, nodes.pop()!);
      if (output.length >= FRAME_BYTES || at === paths.length - 1) yield* frame();
    }
    yield* frame();
  }
  return chunks();
}

/** @throws {KeeperError | ReplicationError} `corrupt`. */
export async function readSnapshot(chunks: AsyncIterable<Uint8Array>): Promise<KeeperState> {
  const source = new ChunkSource(chunks);
  const frame = async (): Promise<Reader> => {
    const header = new Reader(await source.take(8));
    const length = header.int();
    const records = length <= MAX_FRAME_BYTES ? await source.take(length) : undefined;
    if (records && crc32(records) === header.int() >>> 0) return new Reader(records);
    throw new KeeperError("corrupt", "a checksum does not match");
  };
  const start = new Reader(await source.take(8));
  if (start.int() !== MAGIC)
    throw new KeeperError("corrupt", "the data is not a keeper snapshot or backup");
  const format = start.int();
  if (format !== FORMAT)
    throw new KeeperError(
      "corrupt",
      `the data has format ${format}, which needs a newer version of Quorate`,
    );
  const state = emptyState();
  const head = await frame();
  state.zxid = head.long();
  state.restore = { id: head.long(), step: head.int(), isFinished: head.boolean() };
  head.list(() =>
    state.sessions.set(head.long(), {
      timeoutMs: head.int(),
      password: head.data() ?? "",
      connection: head.long(),
    }),
  );
  head.list(() => state.origins.set(head.text(), { batches: head.long(), lastId: head.long() }));
  for (let input = await frame(); !input.isAtEnd; input = await frame())
    while (!input.isAtEnd) state.tree.put(...readZnode(input));
  // The source of a snapshot verifies its own checksum at its end.
  for await (const _ of source.rest());
  return state;
}

export function writeZnode(output: Writer, path: string, node: Znode): void {
  writeAcl(output.text(path).data(node.data), node.acl);
  output.long(node.owner).long(node.czxid).long(node.mzxid).long(node.pzxid);
  output.long(node.ctimeMs).long(node.mtimeMs);
  output.int(node.version).int(node.aversion).long(node.createdChildren);
}

export function readZnode(input: Reader): readonly [path: string, node: Znode] {
  return [
    input.text(),
    {
      data: input.data(),
      acl: readAcl(input),
      owner: input.long(),
      czxid: input.long(),
      mzxid: input.long(),
      pzxid: input.long(),
      ctimeMs: input.long(),
      mtimeMs: input.long(),
      version: input.int(),
      aversion: input.int(),
      createdChildren: input.long(),
    },
  ];
}
