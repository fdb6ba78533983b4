/**
 * `pnpm test:drills restarts.drill -t ROW` deploys each row's documented program ten times under
 * load, in both orders, and prints its longest pause. Leases, claims and election timeouts last
 * five minutes, so waiting for one fails the row.
 *
 * To measure instead, set `QUORATE_DEFAULT_LIMITS=1`. `QUORATE_RESTARTS` changes the number of
 * restarts.
 */
import { noPostgres } from "@quorate/servers";
import { afterAll, describe, expect, it } from "vitest";
import { Deployment } from "./restarts/deployment.ts";
import { deployRecipe } from "./restarts/recipe.ts";
import { ORDERS, RESTARTS, runRow } from "./restarts/restart.ts";
import { ROWS } from "./restarts/rows.ts";

const ROW_TIMEOUT_MS = 900_000;
/** Faults of each kind that a failure shows. */
const SHOWN = 5;

const table: Record<string, object> = {};
afterAll(() => console.table(table));

describe.for(ROWS.map((row) => [row.name, row] as const))("%s", ([name, row]) => {
  it.for(ORDERS)(
    `%s: ${RESTARTS} deployments cost nothing`,
    { timeout: ROW_TIMEOUT_MS },
    async (order, { skip }) => {
      if (row.needsPostgres && noPostgres) skip(noPostgres);
      await using deployment = new Deployment();
      const { faults, ...measures } = await runRow(row, order, deployment);

      const { exception } = row;
      const applies = exception && (exception.order ?? order) === order;
      const counts: Record<string, number | string> = {};
      const unexpected: Record<string, string[]> = {};
      for (const [kind, all] of Object.entries(faults)) {
        const allowed = applies && exception.kind === kind ? exception.matching : undefined;
        const rest = all.filter((fault) => !allowed?.test(fault));
        const excepted = all.length - rest.length;
        counts[kind] = excepted ? `${rest.length} (+${excepted} excepted)` : rest.length;
        if (rest.length > 0) unexpected[kind] = rest.slice(0, SHOWN);
      }
      table[`${name}, ${order}`] = { ...measures, ...counts };
      expect(unexpected, `the program of docs/${row.page}`).toEqual({});
    },
  );
});

it(
  `the recipe: ${RESTARTS} restarts and stops cost nothing`,
  { timeout: 2 * ROW_TIMEOUT_MS },
  async () => {
    const { faults, ...measures } = await deployRecipe(RESTARTS);
    table["the recipe"] = measures;
    expect(faults).toEqual({ failed: [], exits: [], repeated: [], warnings: [] });
  },
);
