import type { ByteSource } from "./byte-source.ts";
import {
  checkCsvOptions,
  type CsvHead,
  type CsvHeadOptions,
  type CsvOptions,
  readCsvHead,
} from "./csv-head.ts";
import { IncompleteHead, Lookahead } from "./lookahead.ts";
import { HEAD_BYTES, type OpenedText } from "./open-text.ts";
import { RecordsError } from "./records-error.ts";

/** The titles and the header must end within this many bytes. */
const MAX_HEAD_BYTES = 32 * 1_024 * 1_024;
/** Up to this size, a live head is parsed again after every read. Beyond it, that is too slow. */
const MAX_EAGER_BYTES = 512 * 1_024;
/** After this long without input, a live reader proceeds with a provisional layout. */
const IDLE_MS = 1_000;

/**
 * Determines the delimiter and the columns of a CSV text, and returns a source that starts after
 * the header.
 *
 * @throws {RecordsError} `invalid-input` if the header is invalid or the layout is ambiguous. The
 *   message names the option that settles it. `text.source` then stays open.
 */
export async function openCsv(
  text: OpenedText,
  options: CsvOptions = {},
): Promise<{ readonly csv: CsvHead; readonly source: ByteSource }> {
  checkCsvOptions(options);
  const { csv, source } = await new CsvOpening(text, options).open();
  return { csv, source };
}

export interface OpenedCsv {
  readonly csv: CsvHead;
  /** The text after the header. */
  readonly source: ByteSource;
  /** The text before `source`. */
  readonly above: Buffer;
}

/**
 * Reads ahead until the layout of a CSV text is certain. Some layouts, such as a single column, are
 * certain only after 20 rows. If a live input pauses before that, reading starts with the layout
 * that fits the rows so far, and fails if later rows contradict it.
 */
export class CsvOpening {
  readonly #text: OpenedText;
  readonly #options: CsvHeadOptions;
  readonly #lookahead: Lookahead;
  readonly #canGrow: boolean;
  #limit = HEAD_BYTES;

  constructor(text: OpenedText, options: CsvHeadOptions) {
    this.#text = text;
    this.#options = options;
    this.#lookahead = new Lookahead(text.source);
    this.#canGrow = text.arrival === "growing" || text.arrival === "quiet";
  }

  /** @throws {IncompleteHead} if a growing file is still too short. */
  async open(): Promise<OpenedCsv> {
    const lookahead = this.#lookahead;
    const { arrival } = this.#text;
    for (;;) {
      const reading = this.#readMore();
      if (arrival === "live" && (await isIdle(reading))) {
        const provisional = this.#provisionalLayout();
        if (provisional) return this.#opened(provisional, this.#verifying(provisional));
      }
      await reading;
      const csv = this.#certainLayout();
      if (csv) return this.#opened(csv, lookahead);
      if (!lookahead.isAtEnd) continue;
      const provisional = arrival === "quiet" ? this.#provisionalLayout() : undefined;
      if (!provisional) throw new IncompleteHead();
      return this.#opened(provisional, this.#verifying(provisional));
    }
  }

  #opened(csv: CsvHead, source: ByteSource): OpenedCsv {
    this.#lookahead.discard(csv.offset);
    return { csv, source, above: this.#lookahead.head.subarray(0, csv.offset) };
  }

  #readMore(): Promise<void> {
    const lookahead = this.#lookahead;
    if (lookahead.head.length === this.#limit) this.#limit *= 8;
    const isEager = this.#text.arrival === "live" && this.#limit <= MAX_EAGER_BYTES;
    return isEager ? lookahead.readMore(this.#limit) : lookahead.fill(this.#limit);
  }

  #certainLayout(): CsvHead | undefined {
    const { head, isAtEnd } = this.#lookahead;
    if (isAtEnd && !this.#canGrow) return readCsvHead(head, "whole", this.#options);
    return readCsvHead(head, head.length < MAX_HEAD_BYTES ? "partial" : "final", this.#options);
  }

  /** Returns the layout that the complete rows imply, if it gives at least one record. */
  #provisionalLayout(): CsvHead | undefined {
    const { head } = this.#lookahead;
    if (head.length >= MAX_EAGER_BYTES) return undefined;
    try {
      const csv = readCsvHead(head, "final", this.#options);
      const rest = head.toString("latin1", csv?.offset);
      return /[^\s,;|][\s,;|]*?[\r\n]/.test(rest) ? csv : undefined;
    } catch {
      // Later rows may resolve the problem. If not, `#certainLayout` reports it.
      return undefined;
    }
  }

  /** Returns a source that checks new rows against a provisional layout before passing them on. */
  #verifying(provisional: CsvHead): ByteSource {
    const lookahead = this.#lookahead;
    let isCertain = false;
    // A read that timed out may complete at any moment, so the buffer can hold unchecked bytes.
    // Only its first `checked` bytes may be passed on, and the last `unread` of them have not been.
    let unread = lookahead.head.length - provisional.offset;
    let checked = lookahead.head.length;
    const verify = async (): Promise<void> => {
      if (lookahead.head.length === checked) await this.#readMore();
      const certain = this.#certainLayout();
      const csv = certain ?? readCsvHead(lookahead.head, "final", this.#options);
      if (csv?.delimiter !== provisional.delimiter || csv.offset !== provisional.offset) {
        const message =
          "the input paused before its header and delimiter were certain, and later rows " +
          "contradict the ones assumed; set skipRows and delimiter";
        throw new RecordsError("invalid-input", message);
      }
      isCertain = certain !== undefined;
      unread = lookahead.head.length - checked;
      checked = lookahead.head.length;
    };
    return {
      read: async (into) => {
        if (!isCertain && unread === 0) await verify();
        if (isCertain) return lookahead.read(into);
        const count = unread === 0 ? 0 : await lookahead.read(into.subarray(0, unread));
        unread -= count;
        return count;
      },
      close: () => lookahead.close(),
    };
  }
}

/** Resolves to true if `reading` takes longer than `IDLE_MS`. */
async function isIdle(reading: Promise<void>): Promise<boolean> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const timeout = new Promise<boolean>((resolve) => (timer = setTimeout(resolve, IDLE_MS, true)));
  try {
    return await Promise.race([reading.then(() => false), timeout]);
  } finally {
    clearTimeout(timer);
  }
}
