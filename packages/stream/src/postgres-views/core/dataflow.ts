import { StreamError } from "../../base/stream-error.ts";
import { addToBag, type Bag } from "./bag.ts";
import { type Emit, isSameRow, outlineOfRow, type Row, viewError } from "./rows.ts";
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

interface Consumer {
  readonly plan: Plan;
  readonly emit: Emit;
}

/** The state of some views. It turns changes of tables into changes of the views, without I/O. */
export class Dataflow {
  readonly size: StateSize;
  /** By name, the function that feeds in the changes of each table that the views depend on. */
  readonly tables: Map<string, Emit> = new Map();
  readonly #outputs: readonly Plan[];
  readonly #names: readonly string[];
  readonly #consumers = new Map<Plan, Consumer[]>();
  /** In topological order, so one pass of `flush` carries every change to the outputs. */
  readonly #operators: { readonly plan: Plan; readonly operator: Operator }[] = [];
  /** The last error that `#explain` returned, whose message already describes the view. */
  #explained: StreamError | undefined;
  /** For each output, the net change in the number of copies of each row since the last `take`. */
  #changes: readonly Bag[];

  /** @param names The table of each output, for errors. */
  constructor(outputs: readonly Plan[], maxBytes: number, names: readonly string[] = []) {
    this.#outputs = outputs;
    this.#names = names;
    this.size = new StateSize(maxBytes);
    this.#changes = outputs.map(() => new Map());
    for (const [at, plan] of outputs.entries()) {
      const emit: Emit = (row, weight, before) => {
        addToBag(this.#changes[at]!, row, weight, this.size);
        if (before) addToBag(this.#changes[at]!, before, -weight, this.size);
      };
      this.#consumersOf(plan).push({ plan, emit });
    }
  }

  /** Returns the net changes of each output since the last call. */
  take(): readonly Bag[] {
    for (const { plan, operator } of this.#operators) {
      try {
        operator.flush?.();
      } catch (error) {
        throw this.#explain(error, plan);
      }
    }
    const changes = this.#changes;
    this.#changes = changes.map(() => new Map());
    for (const bag of changes) for (const [id, { row }] of bag) this.size.removeRow(id, row);
    return changes;
  }

  /** Creates the plan's operator on first use, so views share what they have in common. */
  #consumersOf(plan: Plan): Consumer[] {
    const known = this.#consumers.get(plan);
    if (known) return known;
    const consumers: Consumer[] = [];
    this.#consumers.set(plan, consumers);
    const emit: Emit = (row, weight, before) => {
      if (before && isSameRow(row, before)) return;
      for (const consumer of consumers) {
        try {
          consumer.emit(row, weight, before);
        } catch (error) {
          throw this.#explain(
            error,
            consumer.plan,
            "table" in plan ? [plan.table, row] : undefined,
          );
        }
      }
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
        this.#consumersOf(input).push({ plan, emit: operator.inputs[at]! });
      this.#operators.push({ plan, operator });
    }
    return consumers;
  }

  /**
   * Adds context to an error of a view. Operators call each other, so this runs at each level as
   * the error propagates: the innermost call describes the view that failed, and the call for the
   * input table adds the changed row.
   */
  #explain(error: unknown, failed: Plan, change?: readonly [table: string, row: Row]): unknown {
    if (!(error instanceof StreamError) || error.code !== "record-failed") return error;
    let { message } = error;
    if (error !== this.#explained) {
      const tables = [...sourcesOf(failed)].flatMap((plan) => ("table" in plan ? plan.table : []));
      const outputs = this.#names.filter((_, at) => sourcesOf(this.#outputs[at]!).has(failed));
      message += `. This view reads ${tables.join(", ")}`;
      if (outputs.length > 0) message += ` and is needed for ${outputs.join(", ")}`;
    }
    if (change) message += `. The last row from ${change[0]} was ${outlineOfRow(change[1])}`;
    return (this.#explained = viewError(message, error.cause));
  }
}

/** Returns the plan and all that it depends on. */
function sourcesOf(plan: Plan): ReadonlySet<Plan> {
  const plans = new Set([plan]);
  for (const each of plans) if ("inputs" in each) for (const input of each.inputs) plans.add(input);
  return plans;
}
