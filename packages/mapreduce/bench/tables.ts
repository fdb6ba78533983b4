import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { DuckDBInstance } from "@duckdb/node-api";
import { CORPUS_DIRECTORY } from "./corpus.ts";

/** The input files of the everyday jobs. Most tables exist as `NAME.csv` and `NAME.parquet`. */
export interface Tables {
  readonly directory: string;
  /** The number of pages in `links`. */
  readonly pages: number;
}

/** The sizes at scale 1. An order has four line items, and a page has ten links. */
const ORDERS = 150_000;
const DOCUMENTS = 20_000;
const PAGES = 50_000;
const WORDS = 50_000;
const WORDS_PER_DOCUMENT = 100;
const ORDERS_PER_SMALL_FILE = 50;
/** Each wide row stands for this many orders, so that the table scales with the others. */
const ORDERS_PER_WIDE_ROW = 25;
const WIDE_COLUMNS = 500;

/** A row's values depend only on its number, so the files are the same on every machine. */
const MACROS = `
  create macro pick(seed, salt, n) as (hash(seed || salt) % n::ubigint)::integer;
  create macro zipf(seed, salt, n) as floor(pow(n, pick(seed, salt, 1e9) / 1e9))::integer - 1;
  create macro money(cents) as (cents / 100)::decimal(15, 2);
  create macro ordered(key) as date '1992-01-01' + pick(key, 'date', 2406);
  create macro remark(seed) as md5(seed::varchar)[:10 + pick(seed, 'remark', 22)];`;

/** Returns the tables at a multiple of their usual size. The files are cached. */
export async function tablesAt(scale: number): Promise<Tables> {
  const directory = join(CORPUS_DIRECTORY, `tables-${scale}`);
  const scaled = (count: number): number => Math.ceil(count * scale);
  const pages = scaled(PAGES);
  if (!existsSync(directory)) {
    await write(directory, {
      ...tpchTables(scaled(ORDERS)),
      documents: `
        select i as id, array_to_string(list_transform(range(${WORDS_PER_DOCUMENT}),
          lambda n: 'w' || hex(zipf(i, ' ' || n, ${WORDS}))), ' ') as text
        from range(${scaled(DOCUMENTS)}) t(i)`,
      links: `
        select i % ${pages} as source, zipf(i, 'link', ${pages}) as target
        from range(${10 * pages}) t(i)`,
    });
  }
  return { directory, pages };
}

/** Tables with the column names and types of TPC-H, and similar distributions. */
function tpchTables(orders: number): Record<string, string> {
  const customers = Math.ceil(orders / 10);
  return {
    customer: `
      select i as c_custkey, 'Customer#' || i as c_name, money(pick(i, 'balance', 1e6)) as c_acctbal,
        ['AUTOMOBILE', 'BUILDING', 'FURNITURE', 'HOUSEHOLD', 'MACHINERY'][1 + pick(i, 'segment', 5)]
          as c_mktsegment,
        remark(i) as c_comment
      from range(${customers}) t(i)`,
    orders: `
      select i as o_orderkey, pick(i, 'customer', ${customers})::bigint as o_custkey,
        money(pick(i, 'total', 5e7)) as o_totalprice, ordered(i) as o_orderdate,
        'Clerk#' || pick(i, 'clerk', 1000) as o_clerk, 0 as o_shippriority, remark(i) as o_comment
      from range(${orders}) t(i)`,
    lineitem: `
      select i // 4 as l_orderkey, pick(i, 'part', 2e5)::bigint as l_partkey,
        pick(i, 'supplier', 1e4)::bigint as l_suppkey, 1 + i % 4 as l_linenumber,
        money(100 + 100 * pick(i, 'quantity', 50)) as l_quantity,
        money(9e4 + pick(i, 'price', 1e7)) as l_extendedprice,
        money(pick(i, 'discount', 11)) as l_discount, money(pick(i, 'tax', 9)) as l_tax,
        if(shipped > '1995-06-01', 'N', ['A', 'R'][1 + pick(i, 'flag', 2)]) as l_returnflag,
        if(shipped > '1995-06-17', 'O', 'F') as l_linestatus, shipped as l_shipdate,
        shipped + pick(i, 'commit', 60) - 30 as l_commitdate,
        shipped + pick(i, 'receipt', 30) as l_receiptdate,
        ['COLLECT COD', 'DELIVER IN PERSON', 'NONE'][1 + pick(i, 'how', 3)] as l_shipinstruct,
        ['AIR', 'MAIL', 'RAIL', 'SHIP', 'TRUCK'][1 + pick(i, 'mode', 5)] as l_shipmode,
        remark(i) as l_comment
      from (
        select i, ordered(i // 4) + 1 + pick(i, 'ship', 121) as shipped from range(${4 * orders}) t(i)
      )`,
  };
}

async function write(directory: string, queries: Readonly<Record<string, string>>): Promise<void> {
  const partial = `${directory}.${process.pid}`;
  mkdirSync(partial, { recursive: true });
  const instance = await DuckDBInstance.create();
  const connection = await instance.connect();
  await connection.run(MACROS);
  for (const [name, query] of Object.entries(queries)) {
    const path = join(partial, name);
    await connection.run(`copy (${query}) to '${path}.parquet'`);
    await connection.run(`copy (from '${path}.parquet') to '${path}.csv'`);
  }
  const items = join(partial, "lineitem");
  await connection.run(`copy (from '${items}.parquet') to '${items}.jsonl'`);
  await connection.run(`
    copy (
      select printf('10.0.%d.%d - - [%s] "GET /parts/%d?ref=%s HTTP/1.1" %d %d', l_suppkey // 256,
        l_suppkey % 256, l_shipdate::varchar, l_partkey % 5000, l_comment,
        if(l_tax = 0, 404, 200), l_extendedprice::integer)
      from '${items}.parquet'
    ) to '${join(partial, "access.log")}' (format csv, header false, quote '', escape '')`);
  connection.closeSync();
  instance.closeSync();
  const [header, ...orders] = readFileSync(join(partial, "orders.csv"), "utf8")
    .trimEnd()
    .split("\n");
  writeSmallFiles(join(partial, "batches"), header!, orders);
  writeWideRows(join(partial, "readings.jsonl"), Math.ceil(orders.length / ORDERS_PER_WIDE_ROW));
  renameSync(partial, directory);
}

/** Writes each batch of rows as `N.csv` and `N.csv.gz`. */
function writeSmallFiles(directory: string, header: string, rows: readonly string[]): void {
  mkdirSync(directory);
  for (let start = 0; start < rows.length; start += ORDERS_PER_SMALL_FILE) {
    const text = `${[header, ...rows.slice(start, start + ORDERS_PER_SMALL_FILE)].join("\n")}\n`;
    writeFileSync(join(directory, `${start}.csv`), text);
    writeFileSync(join(directory, `${start}.csv.gz`), gzipSync(text));
  }
}

function writeWideRows(path: string, count: number): void {
  const lines = Array.from({ length: count }, (_, row) => {
    const columns = Array.from(
      { length: WIDE_COLUMNS },
      (__, column) => `"c${column}":${((row * 7_919 + column * 104_729) % 10_000) / 100}`,
    );
    return `{"sensor":"s${row % 100}",${columns.join(",")}}\n`;
  });
  writeFileSync(path, lines.join(""));
}
