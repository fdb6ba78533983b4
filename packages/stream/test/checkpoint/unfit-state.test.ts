import { deserialize, serialize } from "node:v8";
import { describe, expect, it } from "vitest";
import {
  createPipeline,
  type DataStream,
  fromArray,
  MemorySink,
  noRestart,
  runPipeline,
} from "../../src/index.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { backends } from "../backends.ts";

/** A value class with methods, like those of decimal.js. */
class Money {
  readonly cents: number;

  constructor(cents: number) {
    this.cents = cents;
  }

  plus(cents: number): Money {
    return new Money(this.cents + cents);
  }
}

class Point {
  readonly x = 1;
  readonly inside = [new Date(0)];
}

class Celsius {
  readonly #degrees = 1;

  get degrees(): number {
    return this.#degrees;
  }
}

class Tally extends Map<string, number> {
  count(name: string): void {
    this.set(name, (this.get(name) ?? 0) + 1);
  }
}

class Euro extends Money {}

describe("the check for objects that would lose their methods", () => {
  it.each<[string, unknown]>([
    ["Money", new Money(1)],
    ["Euro", new Euro(1)],
    ["Celsius", new Celsius()],
    ["Tally", new Tally()],
    ["URL", new URL("http://localhost")],
    ["Money", { by: [new Map([["ann", new Set([new Money(1)])]])] }],
    ["Money", new Map([[new Money(1), 1]])],
    ["Money", [...Array.from({ length: 20_000 }, () => ({})), new Money(1)]],
    ["Money", Object.assign(new Point(), { price: new Money(1) })],
  ])("detects %s", (name, value) => {
    expect(v8Codec.unfit?.(value)).toBe(
      `an instance of ${name} would lose its methods in a checkpoint; store plain data`,
    );
  });

  it("accepts plain data, built-in types, cycles and classes that have only fields", () => {
    const cycle: Record<string, unknown> = { all: Array.from({ length: 100 }, () => ({})) };
    for (const one of cycle["all"] as Record<string, unknown>[]) one["parent"] = cycle;
    const fit = [
      1,
      "a",
      null,
      undefined,
      1n,
      {},
      [],
      new Map([[{}, new Set([1])]]),
      new Date(),
      /a/,
    ];
    const more = [new TypeError("a"), Buffer.from("a"), new Float64Array(2), new ArrayBuffer(1)];
    const others = [
      new Point(),
      Object.create(null),
      Object("a"),
      cycle,
      deserialize(serialize({})),
    ];
    for (const value of [...fit, ...more, ...others]) {
      expect(v8Codec.unfit?.(value)).toBeUndefined();
      expect(() => v8Codec.encode(value)).not.toThrow();
    }
  });
});

const all = (): string => "all";

describe.each(backends)(
  "state with methods is rejected at the first checkpoint, state $name",
  (backend) => {
    interface Built {
      named(id: string): Pick<DataStream<unknown>, "to">;
    }
    type Build = (values: DataStream<number>) => Built;
    const run = (build: Build, codec?: typeof v8Codec): Promise<unknown> =>
      backend.withState(async (state) => {
        const pipeline = createPipeline();
        build(pipeline.from(fromArray([100, 250])))
          .named("sum")
          .to(new MemorySink(), "out");
        const options = { restart: noRestart, ...state, ...(codec && { codec }) };
        return runPipeline(pipeline, options).done;
      });
    const summed: Build = (values) =>
      values.keyBy(all).aggregate({
        create: () => new Money(0),
        add: (sum, cents) => sum.plus(cents),
        result: ({ cents }) => cents,
      });

    it.each<[string, string, Build]>([
      ["a total", "state accumulator of key all", summed],
      [
        "elements of a window",
        "state panes of key all",
        (values) =>
          values
            .map((cents) => new Money(cents))
            .keyBy(all)
            .countWindow(3, { emitsRest: false })
            .process((_, __, emit: (one: number) => void) => emit(1)),
      ],
      [
        "a named state",
        "state price of key all",
        (values) =>
          values.keyBy(all).process<never>(({ state }) => {
            const fine = state.value("fine");
            const price = state.value("price");
            return {
              onRecord: (cents) => {
                fine.set(cents);
                price.set(new Money(cents));
              },
            };
          }),
      ],
      [
        "broadcast state",
        "unkeyed state",
        (values) =>
          values
            .keyBy(all)
            .connect(values.map((cents) => new Money(cents)).broadcast())
            .process<string, Money, never>(() => ({
              onRecord: () => {},
              onBroadcast: (price, _, state) => void state.set("price", price),
            })),
      ],
    ])("%s: the error names the operator, state and key", async (_, what, build) => {
      await expect(run(build)).rejects.toMatchObject({
        code: "state-failed",
        message: `sum: ${what} cannot be encoded: an instance of Money would lose its methods in a checkpoint; store plain data`,
      });
    });

    it("a custom codec without unfit accepts it", async () => {
      expect(await run(summed, { encode: serialize, decode: deserialize })).toBe("finished");
    });
  },
);
