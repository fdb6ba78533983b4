/**
 * Inserts a message, unless it would commit apart from its transaction. The server checks that,
 * because a wrapper of a pool looks the same as a client.
 */
import { is } from "@quorate/runtime/options/internal";
import { reasonOf } from "../failure-reason.ts";
import { TransactionsError } from "../transactions-error.ts";
import type { PostgresClient } from "./postgres-client.ts";
import { isHandle } from "./postgres-handle.ts";

const DATABASE = is.object(
  "a transaction's handle, such as t.orders, a client of pg, or a transaction of Drizzle " +
    "(node-postgres), TypeORM or Prisma",
  ["query"],
);
const IN_TRY =
  "outbox.put cannot be used in the try of an action, which commits even if the transaction is " +
  "then rejected; put the message in confirm";
const NO_TRANSACTION =
  "outbox.put needs an open transaction, but db commits each statement on its own, as a pool " +
  "does; pass the handle or client of the transaction, or run begin on a client first";
/** The setting ends with its transaction, so the next statement sees it only in the same one. */
const MARK = "select pg_catalog.set_config('quorate.outbox', 'on', true)";
const isSet = (name: string): string => `pg_catalog.current_setting('quorate.${name}', true) <> ''`;
/** The cast fails with an error that quotes the problem. Every branch sets `quorate.transaction`. */
const CHECK = `case when ${isSet("try")} then '${IN_TRY}'
  when ${isSet("transaction")} or ${isSet("outbox")} then '0' else '${NO_TRANSACTION}' end::int = 0`;

/** @throws {TransactionsError} `invalid-option`. */
export async function putMessage(
  db: unknown,
  table: string,
  topic: string,
  body: string,
): Promise<void> {
  const client = clientOf(db);
  if (!isHandle(client)) await client.query(MARK, []);
  const insert = `insert into ${table} (topic, body) select $1::text, $2::text::json where ${CHECK}`;
  try {
    await client.query(insert, [topic, body]);
  } catch (error) {
    // The errors of Knex quote the statement, which contains both problems.
    const reason = reasonOf(error).replaceAll(CHECK, "");
    const problem = [IN_TRY, NO_TRANSACTION].find((each) => reason.includes(each));
    throw problem ? new TransactionsError("invalid-option", problem) : error;
  }
}

function clientOf(db: any): PostgresClient {
  // Prisma 8 takes SQL only as a tagged template.
  if (typeof db?.raw?.sql === "function") {
    return {
      query: (text, values = []) => {
        const raw = text.split(/\$\d(?=::text)/);
        const template = Object.assign([...raw], { raw });
        return db.execute(
          db.raw
            .sql(template, ...values)
            .affectedCount()
            .build(),
        );
      },
    };
  }
  // The client of Prisma 7 has `$connect`, and commits each query immediately.
  if (typeof db?.$executeRawUnsafe === "function" && !db.$connect) {
    return { query: (text, values = []) => db.$executeRawUnsafe(text, ...values) };
  }
  // Drizzle's `query` holds its relational queries.
  const client = typeof db?.query === "object" ? db.session?.client : db;
  if (DATABASE.accepts(client)) return client;
  // The value is not printed, because an ORM's object can hold a password.
  throw new TransactionsError("invalid-option", `db must be ${DATABASE.expected}`);
}
