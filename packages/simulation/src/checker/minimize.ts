import type { Invocation, Operation } from "../history/operation.ts";
import type { Model, Scalar } from "../models/model.ts";

type Operations<Input extends Invocation, Output> = readonly Operation<Input, Output>[];

/** Checks candidate histories within a shared budget of steps. */
interface Oracle<Input extends Invocation, Output> {
  /** Whether the operations are proven not to be linearizable. */
  readonly fails: (operations: Operations<Input, Output>) => boolean;
  readonly isExhausted: () => boolean;
}

/**
 * Shrinks a history that is not linearizable, using only reductions that cannot create a violation.
 * Removing arbitrary operations would reduce every stale read to a read of a value that was never
 * written. The reductions are, in order:
 *
 * 1. Cut the history at the first return for which no order exists. Later calls are removed, and
 *   operations that return later become open.
 * 2. Remove read-only operations.
 * 3. Make operations open if their outputs prevent step 4. This is undone if step 4 removes
 *   nothing.
 * 4. Remove groups of operations that share a value, as far as `Model.values` allows.
 *
 * One pass is enough, because a linearizable history stays linearizable under these reductions. A
 * reduction is skipped if its search reaches a limit.
 */
export function minimize<State, Input extends Invocation, Output>(
  operations: Operations<Input, Output>,
  stuckAt: Operation<Input, Output>,
  model: Model<State, Input, Output>,
  oracle: Oracle<Input, Output>,
): Operations<Input, Output> {
  const prefix = shortestPrefix(operations, stuckAt.return as number, oracle);
  const kept = withoutReads(prefix, model, oracle);
  const fewer = withoutValues(withoutOutputs(kept, model, oracle), model, oracle);
  return fewer.length < kept.length ? fewer : kept;
}

/**
 * Finds the shortest failing prefix. The search got stuck at `stuckAt`, but the result that rules
 * out the last order may belong to an operation that returns later.
 */
function shortestPrefix<Input extends Invocation, Output>(
  operations: Operations<Input, Output>,
  stuckAt: number,
  { fails }: Oracle<Input, Output>,
): Operations<Input, Output> {
  const returns = operations.flatMap((each) => each.return ?? []).filter((at) => at >= stuckAt);
  const ends = [...new Set(returns)].sort((a, b) => a - b);
  if (fails(prefixUntil(stuckAt, operations))) return prefixUntil(stuckAt, operations);
  let passes = 0;
  let end = ends.length - 1; // the full history, which is known to fail
  while (end - passes > 1) {
    const middle = Math.floor((passes + end) / 2);
    if (fails(prefixUntil(ends[middle] as number, operations))) end = middle;
    else passes = middle;
  }
  return prefixUntil(ends[end] as number, operations);
}

function prefixUntil<Input extends Invocation, Output>(
  time: number,
  operations: Operations<Input, Output>,
): Operations<Input, Output> {
  return operations.flatMap((operation) => {
    if (operation.call > time) return [];
    const hasReturned = operation.return !== null && operation.return <= time;
    if (hasReturned || operation.return === null) return [operation];
    return [
      { client: operation.client, input: operation.input, call: operation.call, return: null },
    ];
  });
}

function withoutReads<State, Input extends Invocation, Output>(
  operations: Operations<Input, Output>,
  model: Model<State, Input, Output>,
  { fails, isExhausted }: Oracle<Input, Output>,
): Operations<Input, Output> {
  const isRead = ({ input, output }: Operation<Input, Output>): boolean =>
    model.readOnly?.(input, output) ?? false;
  const reads = minimalSubset(operations.filter(isRead), isExhausted, (some) => {
    const needed = new Set(some);
    return fails(operations.filter((each) => !isRead(each) || needed.has(each)));
  });
  const needed = new Set(reads);
  return operations.filter((each) => !isRead(each) || needed.has(each));
}

function withoutOutputs<State, Input extends Invocation, Output>(
  operations: Operations<Input, Output>,
  model: Model<State, Input, Output>,
  { fails, isExhausted }: Oracle<Input, Output>,
): Operations<Input, Output> {
  let kept = operations;
  for (const [at, { input, output }] of operations.entries()) {
    if (isExhausted()) break;
    if (model.values?.(input, output) !== "all" || output === undefined) continue;
    if (model.values(input, undefined) === "all") continue;
    // The operation must become open: with a different output it might have an effect.
    const { output: _, ...rest } = operations[at] as Operation<Input, Output>;
    const without = kept.with(at, { ...rest, return: null });
    if (fails(without)) kept = without;
  }
  return kept;
}

function withoutValues<State, Input extends Invocation, Output>(
  operations: Operations<Input, Output>,
  model: Model<State, Input, Output>,
  { fails, isExhausted }: Oracle<Input, Output>,
): Operations<Input, Output> {
  const values = operations.map(({ input, output }) => model.values?.(input, output) ?? "all");
  if (values.includes("all")) return operations;
  const groupOf = connected(values as readonly (readonly Scalar[])[]);
  const keeping = (groups: ReadonlySet<Scalar>): Operations<Input, Output> =>
    operations.filter((_, at) => {
      const first = values[at]?.[0];
      return first === undefined || groups.has(groupOf(first));
    });
  const all = new Set(
    values.flatMap((some) => (some.length > 0 ? [groupOf(some[0] as Scalar)] : [])),
  );
  const needed = minimalSubset([...all], isExhausted, (groups) => fails(keeping(new Set(groups))));
  return keeping(new Set(needed));
}

/** Groups values that occur together (union-find), and returns a lookup of each group's root. */
function connected(values: readonly (readonly Scalar[])[]): (value: Scalar) => Scalar {
  const parent = new Map<Scalar, Scalar>();
  const find = (value: Scalar): Scalar => {
    let root = value;
    for (let up = parent.get(root); up !== undefined; up = parent.get(root)) root = up;
    // Path compression keeps a long chain of compareAndSet operations from taking quadratic time.
    for (let at = value; !Object.is(at, root) && parent.has(at);) {
      const up = parent.get(at) as Scalar;
      parent.set(at, root);
      at = up;
    }
    return root;
  };
  for (const [first, ...others] of values) {
    for (const other of others) {
      const one = find(first as Scalar);
      const another = find(other);
      if (one !== another) parent.set(one, another);
    }
  }
  return find;
}

/**
 * Returns a minimal subset of `all` that still fails, by removing ever smaller chunks. Assumes that
 * every subset of a passing set also passes.
 */
function minimalSubset<Item>(
  all: readonly Item[],
  isExhausted: () => boolean,
  fails: (kept: readonly Item[]) => boolean,
): readonly Item[] {
  if (all.length === 0 || fails([])) return [];
  let kept = all;
  for (let size = Math.ceil(all.length / 2); ; size = Math.ceil(size / 2)) {
    for (let at = 0; at < kept.length;) {
      if (isExhausted()) return kept;
      const without = kept.toSpliced(at, size);
      if (fails(without)) kept = without;
      else at += size;
    }
    if (size === 1) return kept;
  }
}
