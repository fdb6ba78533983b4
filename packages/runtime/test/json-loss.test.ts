import { runInNewContext } from "node:vm";
import { expect, it } from "vitest";
import { findJsonLoss } from "../src/json-loss.ts";

class Order {
  id = 7;
  get label() {
    return `order ${this.id}`;
  }
}
class Ping {
  send() {}
}
class Money {
  #cents = 150;
  get cents() {
    return this.#cents;
  }
}

/** The value in each position that `JSON.stringify` visits. */
const placed = (value: unknown) => [
  value,
  [1, value],
  { a: { b: value } },
  Object.assign(new Order(), { value }),
  { toJSON: () => ({ value }) },
];

it("passes every value whose data JSON retains", () => {
  const values = [
    [null, undefined, "", -0, {}, [], Object.create(null), runInNewContext("({ a: {} })")],
    [new Date(0), new URL("a:b"), Buffer.from("a"), new Order(), new Ping(), () => {}],
    [Object.assign(new Money(), { toJSON: () => "1.50" })],
  ];
  expect(
    values
      .flat()
      .flatMap(placed)
      .filter((each) => findJsonLoss(each)),
  ).toEqual([]);
});

it("passes what JSON writes as null, if the caller allows that", () => {
  const values = [NaN, -Infinity, new Date(NaN)].flatMap(placed);
  expect(values.filter((each) => findJsonLoss(each, true))).toEqual([]);
});

it.each([
  ["NaN", NaN],
  ["Infinity", Infinity],
  ["an invalid Date", new Date(NaN)],
  ["Set", new Set([1])],
  ["Map", runInNewContext("new Map([[1, 2]])")],
  ["Uint8Array", new Uint8Array(1)],
  ["TypeError", new TypeError("failed")],
  ["RegExp", /a/],
  ["Promise", Promise.resolve()],
  ["URLSearchParams", new URLSearchParams("a=1")],
  ["Money", new Money()],
])("finds %s in any position", (name, value) => {
  for (const each of placed(value)) expect(findJsonLoss(each)).toContain(name);
});
