/**
 * Visits every interleaving of the effects of several admins, by breadth-first search.
 *
 * Every state is also a point at which any of the admins may crash. The invariants must hold there,
 * and a new admin's `tidy` must restore service and remove every leftover.
 */
import type { Effect, Procedure } from "../../src/core/effects.ts";
import { apply, leftoverIn, type Model, serverOf, violationIn } from "./model.ts";

export interface Admin {
  readonly start: () => Procedure<unknown>;
  /** Checks the state in which the procedure has returned, and describes a violation. */
  readonly check?: (model: Model) => string | undefined;
}

export interface Scenario {
  readonly model: Model;
  readonly admins: readonly Admin[];
  /** Maximum number of failed calls. A failed write may still be applied at any later time. */
  readonly faults: number;
  /** The keys that a user overwrites, in this order, each at any time. */
  readonly writes: readonly string[];
  /** Whether the first admin crashes as soon as the second one starts. */
  readonly isSequential?: boolean;
  readonly recover: () => Procedure<unknown>;
}

const FAILURE = "failure";
const MAX_STATES = 500_000;

/** The state of a procedure, identified by its inputs. Generators cannot be copied, only replayed. */
class Position {
  static #count = 0;
  readonly id = Position.#count++;
  /** Undefined once the procedure has finished. */
  readonly effect: Effect | undefined;
  readonly hasReturned: boolean = false;
  readonly #next = new Map<string, Position>();
  readonly #start: () => Procedure<unknown>;
  readonly #name: string;
  readonly #inputs: readonly unknown[];

  constructor(start: () => Procedure<unknown>, name: string, inputs: readonly unknown[] = []) {
    this.#start = start;
    this.#name = name;
    this.#inputs = inputs;
    const procedure = storeEffectsOf(start(), name);
    try {
      let step = procedure.next();
      for (const input of inputs) {
        step = input === FAILURE ? procedure.throw(new Error(FAILURE)) : procedure.next(input);
      }
      this.effect = step.done ? undefined : step.value;
      this.hasReturned = step.done === true;
    } catch (error) {
      const isExpected = error.message === FAILURE || (error.code && error.code !== "corrupt");
      if (!isExpected) throw error;
    }
  }

  get hasStarted(): boolean {
    return this.#inputs.length > 0;
  }

  after(input: unknown): Position {
    const key = JSON.stringify([input]);
    let next = this.#next.get(key);
    if (!next) {
      next = new Position(this.#start, this.#name, [...this.#inputs, input]);
      this.#next.set(key, next);
    }
    return next;
  }
}

/** Handles the effects that touch no store, and turns `finishCopy` into a second `copy`. */
function* storeEffectsOf(procedure: Procedure<unknown>, name: string): Procedure<unknown> {
  let ids = 0;
  let copy: Effect;
  let step = procedure.next();
  while (!step.done) {
    const effect = step.value;
    let result: unknown = 0;
    try {
      if (effect.kind === "copy") copy = effect;
      if (effect.kind === "newId") result = `${name}${++ids}`;
      else if (effect.kind === "finishCopy") result = yield copy;
      else if (!["now", "backOff", "stopCopy"].includes(effect.kind)) result = yield effect;
    } catch (error) {
      step = procedure.throw(error);
      continue;
    }
    step = procedure.next(result);
  }
  return step.value;
}

interface State {
  /** The model, as JSON. */
  readonly model: string;
  readonly positions: readonly Position[];
  /** The admins' positions at failed writes that have not been applied yet. */
  readonly delayed: readonly Position[];
  readonly faults: number;
  readonly writes: number;
  readonly previous?: State;
  readonly label?: string;
}

/** Returns the number of states. @throws With the steps that lead to a violation. */
export function explore(scenario: Scenario): number {
  const positions = scenario.admins.map(({ start }, at) => new Position(start, "AB"[at]));
  const model = JSON.stringify(scenario.model);
  const queue: State[] = [{ model, positions, delayed: [], faults: 0, writes: 0 }];
  const modelIds = new Map<string, number>();
  const seen = new Set<string>();
  for (const state of queue) {
    if (queue.length > MAX_STATES) throw new Error(`more than ${MAX_STATES} states`);
    for (const next of successors(scenario, state)) {
      if (!modelIds.has(next.model)) {
        modelIds.set(next.model, modelIds.size);
        report(next, violationIn(JSON.parse(next.model)) ?? recoveryFailure(scenario, next.model));
      }
      // Admins that have finished are indistinguishable.
      const ids = [...next.positions, ...next.delayed].map(({ id, effect }) => (effect ? id : ""));
      const key = `${modelIds.get(next.model)} ${next.faults} ${next.writes} ${ids.join()}`;
      if (!seen.has(key)) queue.push(next);
      seen.add(key);
    }
  }
  return queue.length;
}

function* successors(scenario: Scenario, state: State): Generator<State> {
  const step = (label: string, changes: Partial<State>): State => ({
    ...state,
    ...changes,
    previous: state,
    label,
  });
  for (const [at, position] of state.positions.entries()) {
    if (!position.effect) continue;
    if (scenario.isSequential && at === 0 && state.positions[1].hasStarted) continue;
    const label = `${"AB"[at]} ${position.effect.kind}`;
    const resumed = (input: unknown) => state.positions.with(at, position.after(input));
    const { model, result } = applied(state.model, position.effect);
    const next = step(label, { model, positions: resumed(result) });
    if (next.positions[at].hasReturned)
      report(next, scenario.admins[at].check?.(JSON.parse(model)));
    yield next;
    if (state.faults === scenario.faults) continue;
    const faults = state.faults + 1;
    const isRead = ["read", "count", "readStrays"].includes(position.effect.kind);
    const delayed = isRead ? state.delayed : [...state.delayed, position];
    yield step(`${label} times out`, { positions: resumed(FAILURE), delayed, faults });
    if (model !== state.model && ["replace", "admit"].includes(position.effect.kind)) {
      yield step(`${label} is reported as a conflict`, {
        model,
        positions: resumed(undefined),
        faults,
      });
    }
  }
  for (const [at, { effect }] of state.delayed.entries()) {
    const { model } = applied(state.model, effect);
    yield step(`late ${effect.kind}`, { model, delayed: state.delayed.toSpliced(at, 1) });
  }
  const key = scenario.writes[state.writes];
  if (key === undefined) return;
  const model: Model = JSON.parse(state.model);
  const server = serverOf(model, key);
  if (!server) return;
  model.stores[server.group].data[key] = ++model.acknowledged[key];
  yield step(`user writes ${key}`, { model: JSON.stringify(model), writes: state.writes + 1 });
}

function applied(json: string, effect: Effect): { model: string; result: unknown } {
  const model = JSON.parse(json);
  try {
    const result = apply(model, effect);
    return { model: effect.kind === "read" ? json : JSON.stringify(model), result };
  } catch (error) {
    if (error instanceof TypeError) throw error;
    return { model: json, result: FAILURE };
  }
}

function recoveryFailure({ recover }: Scenario, json: string): string | undefined {
  const model = JSON.parse(json);
  const procedure = storeEffectsOf(recover(), "R");
  let step = procedure.next();
  while (!step.done) step = procedure.next(apply(model, step.value));
  const failure = violationIn(model) ?? leftoverIn(model);
  return failure && `after a crash and a tidy, ${failure}`;
}

function report(state: State, violation: string | undefined): void {
  if (violation === undefined) return;
  const labels: string[] = [];
  for (let at = state; at.previous; at = at.previous) labels.unshift(at.label);
  throw new Error(`violation: ${violation}\n${labels.join("\n")}`);
}
