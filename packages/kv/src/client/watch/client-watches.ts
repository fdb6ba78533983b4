import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { BytesLike } from "../../byte-string.ts";
import type { KeyRange } from "../../prefix.ts";
import { targetOf, type WatchRequest } from "../../watch/watch-request.ts";
import { BOUNDS, checkKeys, checkOptions, NATURAL } from "../call-arguments.ts";
import type { ValidatedClientOptions } from "../client-options.ts";
import { ClientWatch } from "./client-watch.ts";
import type { ExtendedKvWatch, WatchOptions } from "./kv-watch.ts";
import type { WatchLink } from "./watch-link.ts";

const REQUEST_FIELDS = {
  startRevision: NATURAL,
  prevKv: is.boolean,
  noPuts: is.boolean,
  noDeletes: is.boolean,
  bulk: is.boolean,
};
const WATCH_KEYS = { ...BOUNDS, ...REQUEST_FIELDS };
const RULES: OptionRules<WatchOptions> = {
  signal: is.abortSignal,
  timeoutMs: is.either(is.positiveNumber, is.oneOf(Infinity)),
  progress: is.boolean,
  ...REQUEST_FIELDS,
};

/** Validates and starts watches. */
export class ClientWatches {
  readonly #link: WatchLink;
  readonly #currentRevision: () => Promise<number>;
  readonly #options: ValidatedClientOptions;
  #reading: Promise<number> | undefined;

  /** @param currentRevision Reads the store's revision linearizably. */
  constructor(
    link: WatchLink,
    currentRevision: () => Promise<number>,
    options: ValidatedClientOptions,
  ) {
    this.#link = link;
    this.#currentRevision = currentRevision;
    this.#options = options;
  }

  /** @throws {KvError} `invalid-option`, `empty-key`. */
  watch(keys: BytesLike | KeyRange, watchOptions: WatchOptions | undefined): ExtendedKvWatch {
    const range: WatchRequest = checkKeys("watch's first argument", keys, WATCH_KEYS);
    const options = checkOptions("watch", watchOptions, RULES);
    const { signal, progress = false, startRevision = range.startRevision ?? 0 } = options;
    const { timeoutMs = this.#options.timeoutMs } = options;
    const { prevKv = range.prevKv ?? false, noPuts = range.noPuts ?? false } = options;
    const { noDeletes = range.noDeletes ?? false, bulk = range.bulk ?? false } = options;
    const key = Buffer.from(range.key);
    const rangeEnd = Buffer.from(range.rangeEnd ?? "");
    const request = { key, rangeEnd, startRevision, prevKv, noPuts, noDeletes, bulk };
    targetOf(request); // Throws if a node would reject the request.
    const starting = startRevision > 0 ? Promise.resolve(startRevision) : this.#afterCurrent();
    const maxBufferedBytes = this.#options.watchBufferBytes;
    const settings = { reportsProgress: progress, timeoutMs, maxBufferedBytes, signal };
    return new ClientWatch(request, settings, this.#link, starting);
  }

  /** Returns the revision after the current one. Watches started in one turn share the read. */
  #afterCurrent(): Promise<number> {
    this.#reading ??= Promise.resolve().then(async () => {
      this.#reading = undefined;
      return 1 + (await this.#currentRevision());
    });
    return this.#reading;
  }
}
