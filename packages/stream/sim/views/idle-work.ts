// Counts the work that follows an update of a column that a view has left out.
import { integerBetween, pick, type Random } from "@quorate/runtime";
import assert from "node:assert/strict";
import { Dataflow } from "../../src/postgres-views/core/dataflow.ts";
import { Decimal } from "../../src/postgres-views/core/decimal.ts";
import type { Row } from "../../src/postgres-views/core/rows.ts";
import { LiveState } from "../../src/postgres-views/run/live-state.ts";
import { View } from "../../src/postgres-views/definition/view.ts";

type Build = (row: Row | undefined) => Row;

const busy = new View<Row>({ table: "busy", columns: ["k", "v", "busy"] });
const calm = new View<Row>({ table: "calm", columns: ["k"] });
const numbers = new View<Row>({ table: "numbers", columns: ["n"] });
const keep: Build = (row) => ({
  k: row?.["k"] ?? null,
  v: row?.["v"] ?? null,
  busy: row?.["busy"] ?? null,
});
const drop: Build = (row) => ({ ...keep(row), busy: null });

const STEPS: Readonly<Record<string, (view: View<Row>, build: Build) => View<Row>>> = {
  select: (view, build) => view.select(build),
  filter: (view, build) => view.filter(({ k }) => k !== 0).select(build),
  "left of join": (view, build) => view.join(calm, { k: "k" }, build),
  "right of join": (view, build) => calm.join(view, { k: "k" }, (_, row) => build(row)),
  "left of leftJoin": (view, build) => view.leftJoin(calm, { k: "k" }, build),
  "right of leftJoin": (view, build) => calm.leftJoin(view, { k: "k" }, (_, row) => build(row)),
  "self-join": (view, build) => view.join(view, { k: "k" }, build),
  groupBy: (view, build) =>
    view.groupBy(["k", "v"], (g) => ({ busy: g.max("busy" as never) })).select(build),
};

/** Several views of one table carry a busy column through random operators, and then drop it. */
export function checkIdleWork(random: Random): void {
  const called = new Set<string>();
  const views = Array.from({ length: 3 }, () => {
    const steps = Array.from({ length: integerBetween(random, 1, 3) }, () =>
      pick(random, Object.keys(STEPS)),
    );
    return steps
      .reduce((view, step, at) => STEPS[step]!(view, at < steps.length - 1 ? keep : drop), busy)
      .filter(() => Boolean(called.add(steps.join(", "))));
  });
  // The busy column can also be a join's key, which moves a row to an equal partner.
  for (const view of [
    busy.join(numbers, { busy: "n" }, drop),
    numbers.join(busy, { n: "busy" }, (_, row) => drop(row)),
  ])
    views.push(view.filter(() => Boolean(called.add("a moved row"))));
  const dataflow = new Dataflow(
    [busy, ...views].map(({ plan }) => plan),
    Infinity,
  );
  const state = new LiveState(dataflow);
  const values = [null, "a", NaN, 1n, "0.5"];
  const valueOf = (at: number) => (values[at] === "0.5" ? Decimal.from("0.5") : values[at]!);
  const rows = values.map((_, at) => ({
    k: integerBetween(random, 0, 2),
    v: valueOf(at),
    busy: 0,
  }));
  for (const row of rows) {
    dataflow.tables.get("busy")!(row, 1);
    dataflow.tables.get("calm")?.({ k: integerBetween(random, 1, 3) }, 1);
  }
  for (let n = 0; n <= rows.length; n++) dataflow.tables.get("numbers")!({ n }, 1);
  dataflow.take();
  called.clear();
  for (const [at, before] of rows.entries()) {
    const row = { ...before, v: valueOf(at), busy: at + 1 };
    state.add({ records: [{ op: "update", table: "busy", row, before, timeMs: 0 }] } as never);
    assert.equal(dataflow.take()[0]!.size, 2, "an update did not reach the view that reads it");
    assert.deepEqual([...called], [], "an update of a column that was left out caused work");
  }
}
