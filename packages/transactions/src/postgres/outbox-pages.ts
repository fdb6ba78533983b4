/** Reads an outbox's messages, as text so that the pool's type parsers do not apply. */
import { hash } from "node:crypto";
import type { PostgresClient, PostgresPool } from "./postgres-client.ts";
import { qualified } from "./postgres-connections.ts";

/** A row of the table. `body` is JSON text. */
export interface StoredMessage {
  readonly id: string;
  readonly idempotencyKey: string;
  readonly topic: string;
  readonly body: string;
}

export interface Page {
  readonly messages: readonly StoredMessage[];
  /** Whether it ended at one of its limits. */
  readonly isFull: boolean;
}

/** A page ends with the message that brings its bodies to this size. */
const MAX_PAGE_BYTES = 2 ** 20;
/**
 * Supplies nulls for columns that the outbox may lack, such as `nonce` in a table of an earlier
 * release. In a lateral subquery, a name that is not a column of the table resolves to this row.
 */
const ABSENT = "(select null::text as nonce, null::xid as xmin) absent";

/** Returns the oldest messages, whatever their size. */
export async function readMessages(
  pool: PostgresPool,
  client: PostgresClient,
  limit: number,
): Promise<readonly StoredMessage[]> {
  const { rows } = await client.query(
    `select id::text, topic, body::text, message.nonce::text
     from ${ABSENT}, lateral (
       select id, topic, body, nonce from ${qualified(pool, "quorate_outbox")} order by id limit $1
     ) message order by message.id`,
    [limit],
  );
  return rows.map(messageOf);
}

/**
 * Reads the oldest messages, a page at a time. After a failed delivery, the next page has mostly
 * the same rows. Each read therefore queries the table, but omits the bodies of the rows that are
 * unchanged since the previous page.
 */
export class PageReader {
  readonly #pool: PostgresPool;
  readonly #maxMessages: number;
  /**
   * Rows per query. The server decompresses all of them to measure their size, even those that do
   * not fit into the page, so this is at most twice the length of the last full page.
   */
  #limit: number;
  /** The previous page, by row version: `id/xmin/nonce`, which changes if the row is replaced. */
  #known = new Map<unknown, StoredMessage>();

  constructor(pool: PostgresPool, maxMessages: number) {
    this.#pool = pool;
    this.#maxMessages = this.#limit = maxMessages;
  }

  async read(client: PostgresClient): Promise<Page> {
    const table = qualified(this.#pool, "quorate_outbox");
    const known = this.#known;
    const { rows } = await client.query(
      `select id::text, topic, message.nonce::text, version, (bytes + size)::text as total,
         case when version <> all ($2::text[]) then body::text end as body
       from ${ABSENT}, lateral (
         select *, sum(size) over (order by id rows unbounded preceding) - size as bytes from (
           select id, topic, body, nonce, concat_ws('/', id, xmin, nonce) as version,
             octet_length(body::text) as size
           from ${table} order by id limit $1) oldest
       ) message where bytes < ${MAX_PAGE_BYTES} order by message.id`,
      [this.#limit, [...known.keys()]],
    );
    this.#known = new Map(
      rows.map((row) => [row["version"], known.get(row["version"]) ?? messageOf(row)]),
    );
    const isFull = rows.length === this.#limit || Number(rows.at(-1)?.["total"]) >= MAX_PAGE_BYTES;
    if (isFull) this.#limit = Math.min(2 * rows.length, this.#maxMessages);
    return { messages: [...this.#known.values()], isFull };
  }

  /** Frees the previous page. Call it once that is delivered, or if the database may be another. */
  forget(): void {
    this.#known = new Map();
  }
}

function messageOf({ id, topic, body, nonce }: Readonly<Record<string, unknown>>): StoredMessage {
  // The random `nonce` tells apart equal messages that got the same ID, as after a restore.
  const digest = hash("sha256", JSON.stringify([id, nonce, topic]) + String(body));
  return { id, topic, body, idempotencyKey: digest.slice(0, 32) } as StoredMessage;
}
