// ZooKeeper's snapshot: a header, sessions, a table of ACLs, znodes and a seal. Version 3.6 appends a
// digest and 3.9 the last zxid, each with another seal. The whole file may be compressed.
// A seal is the Adler-32 checksum of all bytes before it, followed by `END`.
import { gunzipSync } from "node:zlib";
import snappy from "snappyjs";
import { type Acl, OPEN_ACL, readAcl } from "../core/acl.ts";
import { Reader } from "../protocol/jute.ts";
import { adler32 } from "./adler32.ts";
import type { StoredTree } from "./stored-tree.ts";

export interface Snapshot {
  readonly tree: StoredTree;
  /** The last transaction that it may include. Writes continue while ZooKeeper writes a snapshot. */
  readonly lastZxid: number;
}

const PLAIN = "ZKSN";
const GZIP = "\x1F\x8B";
const SNAPPY = "\x82SNA";
export const MAGIC_BYTES = 4;
/** The header of snappy-java's stream format. Length-prefixed blocks follow it. */
const SNAPPY_HEADER_BYTES = 16;
const FORMAT = 2;
const OPEN_ACL_KEY = -1;
/** Ends the znodes and each seal. The root's path is empty. */
const END = "/";
const SEAL_BYTES = 13;
const LAST_ZXID_BYTES = 8;

export function isSnapshot(head: Buffer): boolean {
  const magic = head.toString("latin1", 0, MAGIC_BYTES);
  return [PLAIN, GZIP, SNAPPY].some((each) => magic.startsWith(each));
}

export function parseSnapshot(file: Buffer): Snapshot {
  const bytes = decompress(file);
  const input = new Reader(bytes);
  readHeader(input, bytes, PLAIN);
  input.list(() => [input.bigLong(), input.int()]); // The sessions and their timeouts.
  const acls = new Map<number, Acl>(input.list(() => [input.long(), readAcl(input)]));
  acls.set(OPEN_ACL_KEY, OPEN_ACL);
  const tree: StoredTree = new Map();
  let lastZxid = 0;
  for (let path = input.text(); path !== END; path = input.text()) {
    const node = {
      data: input.data(),
      acl: acls.get(input.long()),
      czxid: input.long(),
      mzxid: input.long(),
      ctimeMs: input.long(),
      mtimeMs: input.long(),
      version: input.int(),
      createdChildren: input.int() >>> 0,
      aversion: input.int(),
      owner: input.bigLong(),
      pzxid: input.long(),
    };
    tree.set(path || "/", node);
    lastZxid = Math.max(lastZxid, node.mzxid, node.pzxid);
  }
  let checked = 0;
  let checksum = 1;
  for (;;) {
    checksum = adler32(bytes.subarray(checked, (checked = input.position)), checksum);
    if (input.long() !== checksum || input.text() !== END)
      throw new Error("a checksum does not match");
    if (input.isAtEnd) return { tree, lastZxid };
    const isDigest = bytes.length - input.position > LAST_ZXID_BYTES + SEAL_BYTES;
    lastZxid = Math.max(lastZxid, input.long());
    if (isDigest) void [input.int(), input.long()]; // Its version and its value.
  }
}

/** Reads the header of a snapshot or a log. */
export function readHeader(input: Reader, bytes: Buffer, magic: string): void {
  input.int();
  if (bytes.toString("latin1", 0, MAGIC_BYTES) !== magic || input.int() !== FORMAT)
    throw new Error(`the file does not have format ${FORMAT} of ZooKeeper`);
  input.long(); // The database's ID, which is constant.
}

function decompress(file: Buffer): Buffer {
  const magic = file.toString("latin1", 0, MAGIC_BYTES);
  if (magic.startsWith(GZIP)) return gunzipSync(file);
  if (magic !== SNAPPY) return file;
  const input = new Reader(file.subarray(SNAPPY_HEADER_BYTES));
  const blocks: Buffer[] = [];
  while (!input.isAtEnd) blocks.push(snappy.uncompress(input.bytes()));
  return Buffer.concat(blocks);
}
