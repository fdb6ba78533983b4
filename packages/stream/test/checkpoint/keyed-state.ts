import * as fc from "fast-check";
import { restoreKeyed } from "../../src/core/state/keyed-layers.ts";
import { KeyedRows } from "../../src/core/state/keyed-rows.ts";
import type { CheckpointLayer, OperatorLayer } from "../../src/core/state/layer.ts";
import { KeyTimers } from "../../src/core/state/key-timers.ts";
import { v8Codec } from "../../src/checkpoint/v8-codec.ts";
import { wholeLayer } from "../core/state/whole-layer.ts";

const KEY_GROUPS = 4;

/** Keyed state of two slots. */
export class State {
  rows: KeyedRows<string> = new KeyedRows();
  constructor() {
    this.rows.declare("one");
    this.rows.declare("two");
  }
  static of(layers: readonly CheckpointLayer[]): State {
    const state = new State();
    const of = layers.map(({ operators }) => operators.get("op") as OperatorLayer);
    restoreKeyed(state.rows, new KeyTimers(state.rows), of, v8Codec);
    return state;
  }
  put(key: string, slot: number, value: number | undefined): void {
    this.rows.select(key);
    this.rows.put(slot, value);
  }
  layer(id: number): CheckpointLayer {
    const layer = wholeLayer(this.rows, id, KEY_GROUPS);
    return { id, operators: new Map([["op", layer]]) };
  }
  get contents(): readonly string[] {
    return [...this.rows].map(({ key, slots }) => JSON.stringify([key, slots])).toSorted();
  }
}

interface Put {
  readonly key: string;
  readonly slot: number;
  readonly value: number | undefined;
}
export const put: fc.Arbitrary<Put> = fc.record({
  key: fc.constantFrom("a", "b", "c", "d", "e", "f"),
  slot: fc.nat(1),
  value: fc.option(fc.nat(9), { nil: undefined }),
});
/** The steps between two starts of the process. */
export const incarnation = fc.record({
  checkpoints: fc.array(
    fc.record({ puts: fc.array(put, { maxLength: 5 }), isCommitted: fc.boolean() }),
    { maxLength: 12 },
  ),
  powerLossAt: fc.integer({ min: 1, max: 400 }),
});
