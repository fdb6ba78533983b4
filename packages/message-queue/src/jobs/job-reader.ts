import type { Broker } from "../broker.ts";
import type { StoredRecord } from "../core/record-batch.ts";
import { firstWhere, type PartitionKey } from "../core/state.ts";
import { committedRecords, recordsForGroup } from "../records.ts";

/** The messages of a partition from `first` up to but not including `next`. */
interface Page {
  readonly key: PartitionKey;
  readonly first: number;
  readonly next: number;
  readonly records: readonly StoredRecord[];
}

const PAGE_BYTES = 256 * 1_024;
/** For the message of one waiting job, whose neighbors may not be needed. */
const SMALL_PAGE_BYTES = 32 * 1_024;
const MAX_PAGES = 16;

/** Reads the messages of one group's jobs on the leader. Waiting jobs do not keep theirs in memory. */
export class JobReader {
  /** The size of the batches that were read from files. The caller may reset it. */
  fetchedBytes = 0;
  readonly #broker: Broker;
  readonly #group: string;
  /** Least recently used first. */
  readonly #pages: Page[] = [];

  constructor(broker: Broker, group: string) {
    this.#broker = broker;
    this.#group = group;
  }

  /** Returns a page that covers `offset`, and the index of its first message from there on. */
  async pageAt(
    key: PartitionKey,
    offset: number,
    maxBytes: number = PAGE_BYTES,
  ): Promise<readonly [page: Page, index: number]> {
    const at = this.#pages.findLastIndex(
      (page) => page.first <= offset && offset < page.next && page.key === key,
    );
    let page = at < 0 ? undefined : this.#pages.splice(at, 1)[0];
    if (!page) {
      const fetched = await this.#broker.fetch({ key, offset, maxBytes });
      this.fetchedBytes += fetched.records.length;
      const records = recordsForGroup(committedRecords(fetched, offset), this.#group);
      page = { key, first: offset, next: fetched.next, records };
    }
    if (this.#pages.push(page) > MAX_PAGES) this.#pages.shift();
    return [page, firstWhere(page.records, (record) => record.offset >= offset)];
  }

  /** Resolves with undefined if the message has been deleted. */
  async recordAt(key: PartitionKey, offset: number): Promise<StoredRecord | undefined> {
    if (offset < (this.#broker.state.partitions.get(key)?.start ?? Infinity)) return undefined;
    const [{ records }, index] = await this.pageAt(key, offset, SMALL_PAGE_BYTES);
    return records[index]?.offset === offset ? records[index] : undefined;
  }

  clear(): void {
    this.#pages.length = 0;
  }
}
