import { describe, expect, it } from "vitest";
import { Patience } from "../src/core/patience.ts";

const TIMEOUT_MS = 1_000;

/** A node that receives frames. All times are in election timeouts. */
class Receiver {
  term = 1;
  now = 0;
  readonly #patience = new Patience(TIMEOUT_MS);

  /** Receives a frame until it is refused. Returns the time for which it counted as contact. */
  receive(from: string, length: number = 10_000): number {
    for (let age = 0.5; age <= length; age += 0.5) {
      this.now += 0.5;
      const isAdmitted = this.#patience.admit(
        from,
        age * TIMEOUT_MS,
        this.term,
        this.now * TIMEOUT_MS,
      );
      if (!isAdmitted) return age - 0.5;
    }
    return length;
  }
}

describe("patience with arriving frames", () => {
  it("has a total for each peer", () => {
    const node = new Receiver();
    expect(node.receive("a", 20)).toBe(20);
    expect(node.receive("a")).toBe(10);
    expect(node.receive("b")).toBe(30);
  });

  it("is not used up by frames that take less than a timeout", () => {
    const node = new Receiver();
    for (let frame = 0; frame < 100; frame++) node.receive("a", 0.5);
    expect(node.receive("a")).toBe(30);
  });

  it.each([
    [100, 20],
    [900, 30],
  ])("recovers in a pause of %d timeouts from 10 to %d", (pause, expected) => {
    const node = new Receiver();
    node.receive("a", 20);
    node.now += pause;
    expect(node.receive("a")).toBe(expected);
  });

  it("grows up to a limit with each term in which it ran out", () => {
    const node = new Receiver();
    const totals = [1, 2, 3, 4].map((term) => {
      node.term = term;
      return node.receive("a");
    });
    expect(totals).toEqual([30, 480, 7_680, 7_680]);
  });

  it("starts afresh, but does not grow, after a term in which no node's can have run out", () => {
    const node = new Receiver();
    node.receive("a", 20);
    node.term++;
    expect(node.receive("a")).toBe(30);
  });

  it.each([
    [8, 480],
    [30, 30],
  ])("after a term of long frames %d timeouts apart, is %d", (pause, next) => {
    const node = new Receiver();
    for (let frame = 0; frame < 5; frame++) {
      expect(node.receive("a", 2)).toBe(2);
      node.now += pause;
    }
    node.term++;
    expect(node.receive("a")).toBe(next);
  });

  it.each([
    [20, 480],
    [40, 30],
  ])("after a term that outlasts its few long frames by %d timeouts, is %d", (quiet, next) => {
    const node = new Receiver();
    node.receive("a", 4);
    node.now += 26;
    node.receive("a", 4);
    node.now += quiet;
    node.term++;
    expect(node.receive("a")).toBe(next);
  });

  it.each([
    [990, 480],
    [1_010, 30],
  ])("is, %d timeouts after it ran out, %d", (pause, expected) => {
    const node = new Receiver();
    node.receive("a");
    node.term++;
    node.now += pause;
    expect(node.receive("a")).toBe(expected);
  });
});
