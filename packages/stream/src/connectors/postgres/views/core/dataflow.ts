import { StreamError } from "../../../../stream-error.ts";
import { addToBag, type Bag } from "./bag.ts";
import type { Emit, Row } from "./rows.ts";
import { StateSize } from "./state-size.ts";

/** The definition of a view: an input table, or an operator on other views. */
export type Plan =
  | { readonly table: string; readonly columns: readonly string[] }
  | {
      readonly inputs: readonly Plan[];
      readonly create: (emit: Emit, size: StateSize) => Operator;
    };

export interface Operator {
  /** One for each input of the plan. */
  readonly inputs: readonly Emit[];
  /** Emits the changes that the operator has held back. */
  flush?(): void;
}

/** The state of some views. It turns changes of tables into changes of the views, without I/O. */
export class Dataflow {
  readonly size: StateSize;
  /** The tables that the views depend on, by name. */
  readonly tables: Map<string, Emit> = new Map();
  readonly #consumers = new Map<Plan, Emit[]>();
  /** Each follows the operators that it reads. */
  readonly #operators: Operator[] = [];
  #changes: readonly Bag[];

  constructor(outputs: readonly Plan[], maxBytes: number) {
    this.size = new StateSize(maxBytes);
    this.#changes = outputs.map(() => new Map());
    for (const [at, plan] of outputs.entries()) {
      this.#consumersOf(plan).push((row, weight) => {
        addToBag(this.#changes[at]!, row, weight, this.size);
      });
    }
  }

  /** Returns the net changes of each output since the last call. */
  take(): readonly Bag[] {
    for (const operator of this.#operators) operator.flush?.();
    const changes = this.#changes;
    this.#changes = changes.map(() => new Map());
    for (const bag of changes) for (const [id, { row }] of bag) this.size.removeRow(id, row);
    return changes;
  }

  /** Creates the plan's operator on first use, so views share what they have in common. */
  #consumersOf(plan: Plan): Emit[] {
    const known = this.#consumers.get(plan);
    if (known) return known;
    const consumers: Emit[] = [];
    this.#consumers.set(plan, consumers);
    const emit = (row: Row, weight: number): void => {
      for (const consumer of consumers) consumer(row, weight);
    };
    if ("table" in plan) {
      if (this.tables.has(plan.table)) {
        const message = `the table ${plan.table} is declared twice. Use the views of one postgresViews`;
        throw new StreamError("invalid-graph", message);
      }
      this.tables.set(plan.table, emit);
    } else {
      const operator = plan.create(emit, this.size);
      for (const [at, input] of plan.inputs.entries())
        this.#consumersOf(input).push(operator.inputs[at]!);
      this.#operators.push(operator);
    }
    return consumers;
  }
}
