import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type Bench,
  type BenchOptions,
  defineBench,
  isSelected,
  measured,
  median,
  percentile,
  reportMissingPeer,
  type Row,
  type Sample,
} from "@quorate/bench";
import { noPostgres } from "@quorate/servers";
import { type Engine, QUERY, type Shop, type Usage, withShop } from "./postgres-views/shop.ts";

const TICKS_PER_SECOND = 100;

/** Measures the guide's program in its own process. Each output must equal the SQL query. */
const bench: Bench = defineBench(async (options) => {
  const missing = process.platform === "linux" ? noPostgres : "its CPU time is read from /proc";
  if (missing) {
    reportMissingPeer("PostgreSQL", missing);
    return [];
  }
  const [orders, commits] = options.quick ? [1_000, 2] : [50_000, 150];
  const rows = [
    await measured(options, {
      case: "PostgreSQL views, backlog",
      unit: "thousand changes/CPU s",
      ours: () => backlog("views", orders, commits),
      peers: { pipeline: () => backlog("pipeline", orders, commits) },
      goal: ({ ours, peers }) => ({ goal: 5 * peers.pipeline, met: ours >= 5 * peers.pipeline }),
    }),
    await measured(options, {
      case: "PostgreSQL views, delay",
      unit: "ms",
      ours: () => delay("views", commits),
      peers: { pipeline: () => delay("pipeline", commits) },
    }),
  ];
  for (const size of options.quick ? [1_000] : [300_000, 3_000_000]) {
    const name = `PostgreSQL views, rebuild of ${size.toLocaleString("en-US")} orders`;
    if (isSelected(options, name))
      rows.push(...(await withShop(size, (shop) => rebuilds(shop, name, options))));
  }
  return rows;
});

export default bench;

/** Each transaction updates 990 orders, and moves 10 customers to another region. */
function backlog(engine: Engine, orders: number, commits: number): Promise<Sample> {
  return withShop(orders, async (shop) => {
    const child = shop.start(engine);
    await shop.reach(await shop.result(QUERY));
    await shop.usage();
    child.kill("SIGSTOP");
    for (let at = 0; at < commits; at++) {
      const [order, customer] = [(at * 1_000) % orders, (at * 10) % (orders / 10)];
      await shop.sql.query(`
        UPDATE customers SET region = 'region ' || (id + 1) % 20
          WHERE id BETWEEN ${customer} AND ${customer + 9};
        UPDATE orders SET cents = cents + 1 WHERE id BETWEEN ${order} AND ${order + 989}`);
    }
    const expected = await shop.result(QUERY);
    child.kill("SIGCONT");
    await shop.reach(expected);
    return { value: commits / (await shop.usage()).cpuSeconds };
  });
}

/** The time from a commit until a reader sees it. Each commit adds one cent to the total. */
function delay(engine: Engine, commits: number): Promise<Sample> {
  return withShop(1_000, async (shop) => {
    shop.start(engine);
    await shop.reach(await shop.result(QUERY));
    const total = async (): Promise<number> =>
      Number(JSON.parse(await shop.result("SELECT sum(cents) FROM revenue"))[0].sum);
    const before = await total();
    const committedAtMs: number[] = [];
    const delays: number[] = [];
    for (let poll = 0; delays.length < commits; poll++) {
      if (poll % 4 === 0 && committedAtMs.length < commits) {
        await shop.sql.query("UPDATE orders SET cents = cents + 1 WHERE id = 1");
        committedAtMs.push(performance.now());
      }
      await sleep(4);
      const visible = committedAtMs.slice(delays.length, (await total()) - before);
      for (const atMs of visible) delays.push(performance.now() - atMs);
    }
    return { value: median(delays), p99Ms: percentile(delays, 99) };
  });
}

interface Times {
  readonly seconds: number;
  readonly cpuSeconds: number;
}

async function rebuilds(shop: Shop, name: string, { runs }: BenchOptions): Promise<Row[]> {
  await shop.sql.query(
    `CREATE MATERIALIZED VIEW refreshed AS ${QUERY}; CREATE UNIQUE INDEX ON refreshed (region)`,
  );
  const expected = await shop.result("TABLE refreshed");
  const ours: (Usage & Times)[] = [];
  const refreshes: Times[] = [];
  for (let run = 0; run < runs; run++) {
    await shop.sql.query("UPDATE revenue SET cents = 0");
    const startMs = performance.now();
    shop.start("views");
    await shop.reach(expected);
    ours.push({ seconds: (performance.now() - startMs) / 1_000, ...(await shop.usage()) });
    await shop.stop();
    refreshes.push(await refresh(shop));
  }
  const time = (what: string, figure: keyof Times): Row => ({
    case: `${name}, ${what}`,
    unit: "s",
    value: median(ours.map((run) => run[figure])),
    peers: { "REFRESH MATERIALIZED VIEW": median(refreshes.map((run) => run[figure])) },
  });
  const memory = (what: string, figure: keyof Usage): Row => ({
    case: `${name}, ${what}`,
    unit: "MB",
    value: median(ours.map((run) => run[figure])) / 1e6,
    peers: {},
  });
  return [
    time("CPU time", "cpuSeconds"),
    time("elapsed time", "seconds"),
    memory("live heap", "heapBytes"),
    memory("stateBytes", "stateBytes"),
    memory("peak RSS", "peakRssBytes"),
  ];
}

async function refresh({ sql }: Shop): Promise<Times> {
  const { pid } = (await sql.query("SELECT pg_backend_pid() AS pid")).rows[0];
  const cpuSeconds = (): number => {
    const [user, system] = readFileSync(`/proc/${pid}/stat`, "utf8").split(" ").slice(13);
    return (Number(user) + Number(system)) / TICKS_PER_SECOND;
  };
  const [before, startMs] = [cpuSeconds(), performance.now()];
  await sql.query("REFRESH MATERIALIZED VIEW CONCURRENTLY refreshed");
  return { seconds: (performance.now() - startMs) / 1_000, cpuSeconds: cpuSeconds() - before };
}
