import { DAMPING, LOG_LINE, pages, pathOf, READ_COLUMNS, ROUNDS } from "./workload.js";

const table = (name) => `'${pathOf(name)}'`;

const rankRound = (round) => `
  ranks${round + 1} as (
    select page, ${(1 - DAMPING) / pages} + ${DAMPING} * coalesce(received, 0) as rank
    from degrees left join (
      select target as page, sum(rank / degree) as received
      from links join ranks${round} on source = page join degrees using (page)
      group by target
    ) using (page)
  )`;

/** DuckDB's SQL for each job. */
export const QUERIES = {
  q1: `
    select l_returnflag as flag, l_linestatus as status, sum(l_quantity) as quantity,
      sum(l_extendedprice) as price, sum(l_extendedprice * (1 - l_discount)) as discounted,
      sum(l_extendedprice * (1 - l_discount) * (1 + l_tax)) as charge,
      avg(l_discount) as averageDiscount, count(*) as count
    from ${table("lineitem")} where l_shipdate <= '1998-09-02' group by all`,
  q3: `
    select l_orderkey as "order", sum(l_extendedprice * (1 - l_discount)) as revenue,
      o_orderdate as date, o_shippriority as priority
    from ${table("customer")}
      join ${table("orders")} on c_custkey = o_custkey
      join ${table("lineitem")} on l_orderkey = o_orderkey
    where c_mktsegment = 'BUILDING' and o_orderdate < '1995-03-15' and l_shipdate > '1995-03-15'
    group by all order by revenue desc limit 10`,
  q6: `
    select sum(l_extendedprice * l_discount) as revenue from ${table("lineitem")}
    where l_shipdate >= '1994-01-01' and l_shipdate < '1995-01-01'
      and l_discount between 0.05 and 0.07 and l_quantity < 24`,
  "by-mode": `
    select l_shipmode as mode, sum(l_quantity) as quantity from ${table("lineitem")}
    where l_receiptdate > l_commitdate group by all`,
  log: `
    select hit.path, sum(hit.bytes::bigint) as bytes
    from (
      select regexp_extract(line, '${LOG_LINE.source}', ['path', 'status', 'bytes']) as hit
      from read_csv(${table("access")}, delim = '|', quote = '', columns = { line: varchar })
    ) where hit.status = '200' group by all`,
  "inverted-index": `
    select word, list(id order by id) as ids
    from (select id, unnest(list_distinct(string_split(text, ' '))) as word from ${table("documents")})
    group by word`,
  "page-rank": `
    with links as materialized (from ${table("links")}),
      degrees as materialized (select source as page, count(*) as degree from links group by all),
      ranks0 as (select page, 1 / ${pages} as rank from degrees),
      ${Array.from({ length: ROUNDS }, (_, round) => rankRound(round)).join(",")}
    from ranks${ROUNDS}`,
  "small-files": `
    select o_clerk as clerk, sum(o_totalprice) as total
    from read_csv(${table("batches/*")}, header = true, auto_detect = false, columns = {
      o_orderkey: bigint, o_custkey: bigint, o_totalprice: double, o_orderdate: date,
      o_clerk: varchar, o_shippriority: integer, o_comment: varchar
    }) group by all`,
  "wide-rows": `
    select sensor, sum(${READ_COLUMNS.join(" + ")}) as total
    from read_json(${table("readings")}, map_inference_threshold = -1) group by all`,
  "by-day": `
    select json_object('id', o_orderkey, 'day', o_orderdate, 'price', o_totalprice) as line,
      o_orderdate as day
    from ${table("orders")} where year(o_orderdate) = 1995`,
};

/** The options of `copy`, where `format json` does not do: it cannot write partitions. */
export const COPY_OPTIONS = {
  "by-day": `format csv, header false, quote '', escape '', delimiter '|', partition_by (day),
    file_extension 'jsonl'`,
};
