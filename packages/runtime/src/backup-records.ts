/**
 * The container format of backup parts that are not key-value data. A part is a sequence of frames:
 * a 32-bit little-endian length, a CRC-32, and the payload. Each CRC continues the previous one, so
 * it also detects frames that are missing or out of order.
 *
 * The first frame is the header, `QRBR VERSION KIND` as text. Each further frame is one record. The
 * part ends with a frame that has the length `END` and no payload.
 *
 * @packageDocumentation
 */
import { crc32 } from "node:zlib";
import { brandError } from "./error-brand.ts";
import { QuorateError } from "./errors.ts";

const MAGIC = "QRBR";
const VERSION = "1";
const FRAME_HEADER_BYTES = 8;
const END = 0xff_ff_ff_ff;
/** Small records are combined into chunks of about this size. */
const CHUNK_BYTES = 131_072;

export const MAX_RECORD_BYTES = 134_217_728;

export class BackupRecordsError extends QuorateError<
  "truncated" | "corrupt" | "unsupported-version" | "wrong-part" | "too-large"
> {
  static {
    brandError(this, "BackupRecordsError");
  }

  override readonly name = "BackupRecordsError";
}

/**
 * Encodes records as one part. A record must not be modified after it was yielded.
 *
 * @param kind Names the contents, such as `queue`.
 * @throws {BackupRecordsError} `too-large` for a record above `MAX_RECORD_BYTES`.
 */
export async function* writeRecords(
  kind: string,
  records: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const pending: Uint8Array[] = [];
  let pendingBytes = 0;
  let checksum = 0;
  const addFrame = (length: number, payload: Uint8Array): void => {
    const header = Buffer.allocUnsafe(FRAME_HEADER_BYTES);
    header.writeUInt32LE(length);
    checksum = checksumOf(header, payload, checksum);
    header.writeUInt32LE(checksum, 4);
    pending.push(header, payload);
    pendingBytes += FRAME_HEADER_BYTES + payload.length;
  };
  const header = Buffer.from(`${MAGIC} ${VERSION} ${kind}`);
  addFrame(header.length, header);
  for await (const record of records) {
    if (record.length > MAX_RECORD_BYTES) {
      const message = `a ${kind} record has ${record.length} bytes; the limit is ${MAX_RECORD_BYTES}`;
      throw new BackupRecordsError("too-large", message);
    }
    addFrame(record.length, record);
    if (pendingBytes < CHUNK_BYTES) continue;
    pendingBytes = 0;
    yield Buffer.concat(pending.splice(0));
  }
  addFrame(END, new Uint8Array(0));
  yield Buffer.concat(pending);
}

/**
 * Decodes a part, and checks each record before yielding it. The part is known to be complete only
 * after the iteration has finished.
 *
 * @param kind The expected contents, or undefined to accept any.
 * @throws {BackupRecordsError} `truncated`, `corrupt`, `unsupported-version`, `wrong-part`.
 */
export async function* readRecords(
  kind: string | undefined,
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  let hasHeader = false;
  for await (const payload of readFrames(chunks)) {
    if (hasHeader) yield payload;
    else checkHeader(payload, kind);
    hasHeader = true;
  }
  if (!hasHeader) throw corrupt("it has no header");
}

async function* readFrames(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Buffer> {
  let pending: Uint8Array[] = [];
  let pendingBytes = 0;
  let neededBytes = FRAME_HEADER_BYTES;
  let checksum = 0;
  let hasEnded = false;
  for await (const chunk of chunks) {
    pending.push(chunk);
    pendingBytes += chunk.length;
    if (hasEnded || pendingBytes < neededBytes) continue;
    let rest = Buffer.concat(pending);
    while (!hasEnded) {
      neededBytes = frameBytes(rest);
      if (rest.length < neededBytes) break;
      const payload = rest.subarray(FRAME_HEADER_BYTES, neededBytes);
      checksum = checksumOf(rest, payload, checksum);
      if (checksum !== rest.readUInt32LE(4)) throw corrupt("a checksum does not match");
      hasEnded = rest.readUInt32LE(0) === END;
      if (!hasEnded) yield payload;
      rest = rest.subarray(neededBytes);
    }
    pending = [rest];
    pendingBytes = rest.length;
  }
  if (!hasEnded) throw new BackupRecordsError("truncated", "the backup part is truncated");
  if (pendingBytes > 0) throw corrupt(`${pendingBytes} bytes follow its end`);
}

/** Returns the size of the frame at the start of `bytes`, or of a header if that is incomplete. */
function frameBytes(bytes: Buffer): number {
  if (bytes.length < FRAME_HEADER_BYTES) return FRAME_HEADER_BYTES;
  const length = bytes.readUInt32LE(0);
  if (length === END) return FRAME_HEADER_BYTES;
  if (length > MAX_RECORD_BYTES) throw corrupt(`a record claims to have ${length} bytes`);
  return FRAME_HEADER_BYTES + length;
}

function checksumOf(header: Buffer, payload: Uint8Array, previous: number): number {
  const withLength = crc32(header.subarray(0, 4), previous);
  // zlib restarts the checksum for an empty buffer that has no memory allocated.
  return payload.length === 0 ? withLength : crc32(payload, withLength);
}

function checkHeader(header: Buffer, kind: string | undefined): void {
  const [magic, version, ...words] = header.toString().split(" ");
  if (magic !== MAGIC) throw corrupt("it has no header");
  if (version !== VERSION) {
    const message = `the backup part has format ${version}; this release reads format ${VERSION}`;
    throw new BackupRecordsError("unsupported-version", message);
  }
  const actual = words.join(" ");
  if (kind === undefined || actual === kind) return;
  throw new BackupRecordsError("wrong-part", `the backup part holds ${actual}, not ${kind}`);
}

function corrupt(reason: string): BackupRecordsError {
  return new BackupRecordsError("corrupt", `the backup part is corrupt: ${reason}`);
}
