// ZooKeeper's transaction log: a header, records with a checksum, and zeros that pad the file.
import { readAcl } from "../core/acl.ts";
import { addTo, newZnode, parentOf } from "../core/tree.ts";
import { OPCODE } from "../protocol/codes.ts";
import { Reader } from "../protocol/jute.ts";
import { adler32 } from "./adler32.ts";
import { readHeader } from "./snapshot-file.ts";
import { CONTAINER_OWNER, type StoredNode, type StoredTree, TTL_OWNER } from "./stored-tree.ts";

export interface LoggedTransaction {
  readonly session: bigint;
  readonly zxid: number;
  readonly timeMs: number;
  readonly type: number;
  readonly body: Buffer;
}

const MAGIC = "ZKLG";
const FILE_HEADER_BYTES = 16;
const CHECKSUM_BYTES = 8;
const RECORD_HEADER_BYTES = 12;
const END_OF_RECORD = 0x42;
/** A record may end with a digest, which starts with its version. */
const DIGEST = { bytes: 12, version: 2 } as const;
const ZEROS = Buffer.alloc(64 * 1_024);
/** The types of transactions, beyond the requests that a keeper implements. */
const TYPE = {
  ...OPCODE,
  error: -1,
  createSession: -10,
  reconfig: 16,
  deleteContainer: 20,
  createTtl: 21,
} as const;

/** @param onTorn Called if the file ends with a part of a record, as after a crash. */
export function* parseLog(bytes: Buffer, onTorn: () => void): Generator<LoggedTransaction> {
  // The server was killed as it created the file.
  if (isZero(bytes)) return;
  readHeader(new Reader(bytes), bytes, MAGIC);
  for (let at = FILE_HEADER_BYTES; at < bytes.length;) {
    const start = at + RECORD_HEADER_BYTES;
    const end = start > bytes.length ? start : start + bytes.readUInt32BE(at + CHECKSUM_BYTES);
    if (end === start || bytes[end] !== END_OF_RECORD) {
      if (!isZero(bytes.subarray(end))) throw new Error(`the record at byte ${at} is damaged`);
      if (!isZero(bytes.subarray(at, end))) onTorn();
      return;
    }
    const record = bytes.subarray(start, end);
    if (adler32(record) !== new Reader(bytes.subarray(at)).long())
      throw new Error(`the checksum at byte ${at} does not match`);
    const input = new Reader(record);
    const session = input.bigLong();
    input.int(); // The client's xid.
    const header = { session, zxid: input.long(), timeMs: input.long(), type: input.int() };
    yield { ...header, body: record.subarray(input.position) };
    at = end + 1;
  }
}

/**
 * Applies transactions to a snapshot that may already include some of them, for some znodes. Each
 * states its results, not its increments, so every field ends with the value of its last write.
 */
export class Replay {
  readonly #tree: StoredTree;
  /**
   * By session, the paths of its ephemeral znodes. Some may have been deleted or replaced since.
   */
  readonly #owned = new Map<bigint, Set<string>>();

  constructor(tree: StoredTree) {
    this.#tree = tree;
    for (const [path, { owner }] of tree) if (owner !== 0n) addTo(this.#owned, owner, path);
  }

  apply(transaction: LoggedTransaction): void {
    const { type, zxid, timeMs } = transaction;
    const input = new Reader(transaction.body);
    switch (type) {
      case TYPE.create:
      case TYPE.create2:
      case TYPE.createContainer:
      case TYPE.createTtl:
        return this.#create(transaction, input);
      case TYPE.delete:
      case TYPE.deleteContainer:
        return this.#delete(input.text(), zxid);
      case TYPE.setData:
      case TYPE.reconfig:
        return this.#update(input.text(), {
          data: input.data(),
          version: input.int(),
          mzxid: zxid,
          mtimeMs: timeMs,
        });
      case TYPE.setAcl:
        return this.#update(input.text(), { acl: readAcl(input), aversion: input.int() });
      case TYPE.closeSession:
        return this.#closeSession(transaction, input);
      case TYPE.multi: {
        const parts = input.list(() => ({
          ...transaction,
          type: input.int(),
          body: input.bytes(),
        }));
        if (parts.every((part) => part.type !== TYPE.error))
          for (const part of parts) this.apply(part);
        return;
      }
      case TYPE.createSession:
      case TYPE.check:
      case TYPE.error:
        return;
      default:
        throw new Error(`transaction 0x${zxid.toString(16)} has the unknown type ${type}`);
    }
  }

  #create({ type, session, zxid, timeMs }: LoggedTransaction, input: Reader): void {
    const path = input.text();
    const node = newZnode(input.data(), readAcl(input), 0, zxid, timeMs);
    let owner = 0n;
    if (type === TYPE.createContainer) owner = CONTAINER_OWNER;
    else if (type === TYPE.createTtl) owner = TTL_OWNER;
    else if (input.boolean()) addTo(this.#owned, (owner = session), path);
    this.#tree.set(path, { ...node, owner });
    this.#update(parentOf(path), { createdChildren: input.int() >>> 0, pzxid: zxid });
  }

  #delete(path: string, zxid: number): void {
    this.#tree.delete(path);
    this.#update(parentOf(path), { pzxid: zxid });
  }

  #closeSession({ session, zxid, body }: LoggedTransaction, input: Reader): void {
    // Since 3.6 the record lists the ephemeral znodes, including those that the snapshot has missed.
    const isOnlyDigest = body.length === DIGEST.bytes && body.readInt32BE() === DIGEST.version;
    if (body.length > 0 && !isOnlyDigest)
      for (const path of input.list(() => input.text())) this.#delete(path, zxid);
    for (const path of this.#owned.get(session) ?? [])
      if (this.#tree.get(path)?.owner === session) this.#delete(path, zxid);
    this.#owned.delete(session);
  }

  /** Ignores a missing znode: the snapshot may already reflect its later deletion. */
  #update(path: string, fields: Partial<StoredNode>): void {
    const node = this.#tree.get(path);
    if (node) this.#tree.set(path, { ...node, ...fields });
  }
}

function isZero(bytes: Buffer): boolean {
  for (let at = 0; at < bytes.length; at += ZEROS.length) {
    const block = bytes.subarray(at, at + ZEROS.length);
    if (!block.equals(ZEROS.subarray(0, block.length))) return false;
  }
  return true;
}
