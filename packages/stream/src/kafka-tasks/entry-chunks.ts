import { createHash } from "node:crypto";
import { type Change, isUnkeyed } from "../core/state/changelog.ts";
import { StreamError } from "../base/stream-error.ts";

/** For each entry that has chunks in a changelog partition, an upper bound of their number. */
export type ChunkCounts = Map<string, number>;

/** The message that follows an entry's chunks, under the entry's own key. */
interface Manifest {
  readonly chunks: number;
  readonly sha256: string;
}

/** Part of the stored format. */
const NOTICE = Buffer.from("a chunked changelog entry; upgrade @quorate/stream");
/**
 * The start of each chunk and manifest: the notice as a string in V8's format. It stops a release
 * that predates chunks, which expects a row and fails with an error that quotes the string. Such a
 * release does not check what unkeyed state decodes to, so the manifest of unkeyed state starts
 * with the bare notice instead, which cannot be decoded at all.
 */
const MARK = Buffer.concat([Buffer.of(0xff, 15, 0x22, NOTICE.length), NOTICE]);
const CHUNK_KEY = /^([^/]*)\/chunk\/(\d+)(\/.*)$/s;

/**
 * Converts entries to messages. A value above `maxBytes` becomes numbered chunks and a manifest.
 * Chunks that an entry no longer needs are deleted. Call `onWritten` once all messages are written:
 * until then, `counts` covers both the old and the new chunks, so the write can be repeated.
 */
export function cutEntries(
  entries: readonly Change[],
  maxBytes: number,
  counts: ChunkCounts,
): { readonly messages: readonly Change[]; readonly onWritten: () => void } {
  const messages: Change[] = [];
  const written: ChunkCounts = new Map();
  for (const entry of entries) {
    const { key, value } = entry;
    let chunks = 0;
    if (value && value.length > maxBytes) {
      for (let at = 0; at < value.length; at += maxBytes) {
        const chunk = Buffer.concat([MARK, value.subarray(at, at + maxBytes)]);
        messages.push({ key: chunkKey(key, chunks++), value: chunk });
      }
      const manifest: Manifest = { chunks, sha256: sha256Of(value) };
      const mark = isUnkeyed(entry) ? NOTICE : MARK;
      messages.push({ key, value: Buffer.concat([mark, Buffer.from(JSON.stringify(manifest))]) });
    } else messages.push(entry);
    const most = Math.max(chunks, counts.get(key) ?? 0);
    if (most === 0) continue;
    for (let at = chunks; at < most; at++) messages.push({ key: chunkKey(key, at), value: null });
    counts.set(key, most);
    written.set(key, chunks);
  }
  const onWritten = (): void => written.forEach((chunks, key) => setCount(counts, key, chunks));
  return { messages, onWritten };
}

/** Converts the messages of one partition, in their order, back to entries. */
export class EntryAssembler {
  readonly #counts: ChunkCounts;
  /** The chunks that wait for their manifest, by the key of their entry. */
  readonly #pending = new Map<string, Uint8Array[]>();
  /** The keys of the entries whose latest version was left out. */
  readonly #incomplete = new Set<string>();

  /** Updates `counts` with the chunks that it reads. */
  constructor(counts: ChunkCounts = new Map()) {
    this.#counts = counts;
  }

  /** Leaves out an entry with missing chunks, because compaction removes old versions piecemeal. */
  entriesOf(messages: readonly Change[]): readonly Change[] {
    const entries: Change[] = [];
    for (const message of messages) {
      const [, place, number, rest] = CHUNK_KEY.exec(message.key) ?? [];
      if (number !== undefined) {
        this.#addChunk(`${place}${rest}`, Number(number), message.value);
        continue;
      }
      const entry = this.#assemble(message);
      this.#pending.delete(message.key);
      this.#incomplete.delete(message.key);
      if (entry) entries.push(entry);
      else this.#incomplete.add(message.key);
    }
    return entries;
  }

  /** @throws {StreamError} `state-failed` if the last version of an entry was left out */
  checkComplete(): void {
    const [key] = this.#incomplete;
    if (key === undefined) return;
    const message =
      `chunks of the changelog entry ${key} are missing or corrupt. Restore the topic with ` +
      "cleanup.policy=compact, or use a new application name";
    throw new StreamError("state-failed", message);
  }

  #addChunk(key: string, number: number, value: Uint8Array | null): void {
    const count = this.#counts.get(key) ?? 0;
    // The transaction that deletes a chunk also deletes all later ones.
    setCount(this.#counts, key, value ? Math.max(count, number + 1) : Math.min(count, number));
    if (!value) return;
    const chunks = (number > 0 && this.#pending.get(key)) || [];
    chunks.push(value.subarray(MARK.length));
    this.#pending.set(key, chunks);
  }

  #assemble(message: Change): Change | undefined {
    const manifest = message.value && manifestOf(message.value);
    if (!manifest) return message;
    const chunks = this.#pending.get(message.key);
    if (chunks?.length !== manifest.chunks) return undefined;
    const value = Buffer.concat(chunks);
    return sha256Of(value) === manifest.sha256 ? { key: message.key, value } : undefined;
  }
}

function manifestOf(value: Uint8Array): Manifest | undefined {
  const mark = value[0] === MARK[0] ? MARK : NOTICE;
  if (!mark.every((byte, at) => value[at] === byte)) return undefined;
  return JSON.parse(Buffer.from(value.subarray(mark.length)).toString()) as Manifest;
}

/**
 * Turns `OPERATOR/TYPE/KEY` into `OPERATOR/chunk/NUMBER/TYPE/KEY`. No key has the type `chunk`, so
 * the result cannot collide with a row.
 */
function chunkKey(key: string, number: number): string {
  return key.replace("/", `/chunk/${number}/`);
}

function setCount(counts: ChunkCounts, key: string, count: number): void {
  if (count > 0) counts.set(key, count);
  else counts.delete(key);
}

function sha256Of(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("base64");
}
