import { postgresViews } from "@quorate/stream/postgres";

/** Brings the table `total` up to date, and stops. */
export async function keepTotal(pool, name) {
  const views = postgresViews(pool, { name });
  const total = views.table("t", { v: "int" }).groupBy([], (group) => ({ v: group.sum("v") }));
  views.keep("total", total, { key: [] });
  const run = views.run();
  await run.caughtUp();
  await run.stop();
}
