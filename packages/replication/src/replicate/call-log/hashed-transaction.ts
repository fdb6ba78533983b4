/** The hash that release 0.2.0 and earlier logged for each call. It must never change. */
import { ArrayDraft } from "../state/array-draft.ts";
import type { Draft, Writes } from "../state/draft.ts";
import { Transaction } from "../state/transaction.ts";
import { ValueCopier } from "../state/value-copier.ts";
import type { WriteOutput } from "../state/write-encoder.ts";
import type { TimerWrite } from "../timers/timers.ts";

/** A transaction that also hashes each write in order, with the keys by which it was reached. */
export class HashedTransaction extends Transaction {
  readonly hashesEachWrite = true;
  /** 0 unless the transaction has committed a change. */
  digest = 0;
  /** The hash of the keys by which the action first reached each object but the root. */
  readonly #paths = new Map<Draft, number>();

  override wrap(value: unknown, parent: Draft, key: unknown, origin?: number): unknown {
    const count = this.drafts.length;
    const view = super.wrap(value, parent, key, origin);
    if (this.drafts.length > count) {
      const step = parent instanceof ArrayDraft ? String(key) : key;
      this.#paths.set(this.drafts[count]!, mix(this.#paths.get(parent) ?? 0, step));
    }
    return view;
  }

  override commit(output: WriteOutput): boolean {
    const digest = this.#hashWrites();
    const hasWrites = super.commit(output);
    this.digest = digest;
    return hasWrites;
  }

  #hashWrites(): number {
    let digest = 0;
    let path = 0;
    let copied = 0;
    const record = (value: unknown): void => void (digest = mix(mix(digest, path), value));
    const copier = new ValueCopier({
      visit: (value) => (copied = mix(copied, value)),
      keep: (object) => {
        const draft = this.draftOf(object);
        if (draft) record(this.#paths.get(draft) ?? 0);
        return draft?.base;
      },
    });
    const writes: Writes = {
      adopt(value, key) {
        record(key);
        copier.copy(value, "a written value");
        record(copied);
        return value;
      },
      delete: record,
      set() {},
      resize() {},
      splice() {},
      drop() {},
      overwrite: (contents) => record(ArrayBuffer.isView(contents) ? contents : contents.getTime()),
    };
    for (const draft of this.drafts) {
      path = this.#paths.get(draft) ?? 0;
      if (!(draft instanceof ArrayDraft)) draft.prepare(writes);
      for (const { start, removed, inserted } of draft instanceof ArrayDraft ? draft.splices : []) {
        record(start);
        record(removed.length);
        for (const [at, value] of inserted.entries()) writes.adopt(value, start + at);
      }
    }
    return digest;
  }
}

/**
 * Adds a call's changes to timers to the digest of its writes.
 *
 * @param discarded The name in a call that discards failed timers, whether or not there were any.
 */
export function withTimers(
  digest: number,
  writes: readonly TimerWrite[],
  discarded: unknown,
): number {
  let sum = 0;
  let removed = discarded;
  for (const write of writes) {
    if (write.kind === "fire") removed = write.name;
    if (write.kind === "cancel") sum = (sum + mix(0, write.name)) | 0;
    if (write.kind !== "schedule") continue;
    const { name, atMs, action, args } = write.timer;
    let copied = 0;
    new ValueCopier({ visit: (value) => (copied = mix(copied, value)) }).copy(args, "arguments");
    sum = (sum + [name, atMs, action].reduce<number>(mix, copied)) | 0;
  }
  const hash = removed === undefined ? sum : mix(sum, removed);
  return hash === 0 ? digest : mix(digest, hash);
}

const float = new Float64Array(1);
const floatWords = new Int32Array(float.buffer);

/** Mixes a 32-bit word into a hash, with the round function of MurmurHash3. */
function mixWord(hash: number, word: number): number {
  let scrambled = Math.imul(word, 0xcc9e2d51);
  scrambled = Math.imul((scrambled << 15) | (scrambled >>> 17), 0x1b873593);
  const mixed = hash ^ scrambled;
  return (Math.imul((mixed << 13) | (mixed >>> 19), 5) + 0xe6546b64) | 0;
}

/**
 * Mixes a scalar or a byte array into a 32-bit hash. Digests are stored in the log, so this
 * function must never change.
 */
function mix(hash: number, value: unknown): number {
  if (typeof value === "number" && !Number.isNaN(value)) {
    float[0] = value;
    return mixWord(mixWord(hash, floatWords[0]!), floatWords[1]!);
  }
  // The names of the types differ in their second letter.
  let mixed = mixWord(hash, (typeof value).charCodeAt(1));
  if (ArrayBuffer.isView(value)) {
    for (const byte of value as Uint8Array) mixed = mixWord(mixed, byte);
    return mixed;
  }
  const text = String(value);
  for (let at = 0; at < text.length; at++) mixed = mixWord(mixed, text.charCodeAt(at));
  return mixWord(mixed, text.length);
}
