import {
  boundedDisorder,
  createPipeline,
  fromArray,
  MemorySink,
  runForTest,
} from "@quorate/stream";

interface Order {
  readonly id: number;
  readonly currency: string;
  readonly amount: number;
  readonly atMs: number;
}
interface Rate {
  readonly currency: string;
  readonly perUnit: number;
  readonly atMs: number;
}
const orders: Order[] = [
  { id: 1, currency: "USD", amount: 10, atMs: 1_000 },
  { id: 2, currency: "USD", amount: 10, atMs: 5_000 },
];
const rates: Rate[] = [
  { currency: "USD", perUnit: 0.9, atMs: 0 },
  { currency: "USD", perUnit: 0.8, atMs: 4_000 },
];
const pipeline = createPipeline();
const read = <T extends { readonly atMs: number }>(values: readonly T[]) =>
  pipeline.from(fromArray(values), { watermarks: boundedDisorder(({ atMs }) => atMs, 1_000) });
const euros = new MemorySink<string>();
read(orders)
  .keyBy(({ currency }) => currency)
  .temporalJoin(
    read(rates).keyBy(({ currency }) => currency),
    ({ id, amount }, rate) => `order ${id}: ${amount * (rate?.perUnit ?? NaN)} EUR`,
  )
  .to(euros, "euros");
await runForTest(pipeline);
console.log(euros.committed); // order 1: 9 EUR, order 2: 8 EUR
