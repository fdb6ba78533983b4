import { expectTypeOf } from "vitest";
import {
  boundedDisorder,
  createPipeline,
  fromArray,
  type Sink,
  tumbling,
} from "../../src/index.ts";

declare const lines: Sink<string>;
const source = fromArray([{ at: "2026-05-01T12:00:10Z", district: "north", cents: 1_200 }]);

const orders = createPipeline().from(source, {
  watermarks: boundedDisorder(({ at }) => {
    expectTypeOf(at).toEqualTypeOf<string>();
    return Date.parse(at);
  }, 5_000),
});

const revenue = orders
  .keyBy(({ district }) => district)
  .window(tumbling(60_000))
  .aggregate(
    { create: () => 0, add: (sum, { cents }) => sum + cents, result: (sum) => sum },
    (cents, { key, startMs }) => {
      expectTypeOf({ cents, key, startMs }).toEqualTypeOf<{
        cents: number;
        key: string;
        startMs: number;
      }>();
      return { key, cents };
    },
  );
revenue.map((row) => expectTypeOf(row).toEqualTypeOf<{ key: string; cents: number }>());
revenue.map(({ key }) => key).to(lines, "districts");

// @ts-expect-error: a sink takes only records of its type.
revenue.to(lines, "revenue");
// @ts-expect-error: a record has only the fields of its source.
orders.keyBy(({ city }) => city);
// @ts-expect-error: an event time is a number of milliseconds.
createPipeline().from(source, { watermarks: boundedDisorder(({ at }) => at, 5_000) });

const amounts = orders.map(({ cents }) => cents).keyBy(() => 0);
const names = orders.map(({ district }) => district).keyBy(() => 0);
const interval = { fromMs: 0, toMs: 1 };
amounts.intervalJoin(names, interval, (...pair) =>
  expectTypeOf(pair).toEqualTypeOf<[number, string]>(),
);
amounts.intervalJoin(names, { ...interval, outer: "left" }, (...pair) =>
  expectTypeOf(pair).toEqualTypeOf<[number, string | undefined]>(),
);
amounts.intervalJoin(names, { ...interval, outer: "right" }, (...pair) =>
  expectTypeOf(pair).toEqualTypeOf<[number | undefined, string]>(),
);
amounts.intervalJoin(names, { ...interval, outer: "full" }, (...pair) =>
  expectTypeOf(pair).toEqualTypeOf<[number | undefined, string | undefined]>(),
);
// @ts-expect-error: the function of an outer join must accept a missing side.
amounts.intervalJoin(names, { ...interval, outer: "left" }, (_, name: string) => name);
