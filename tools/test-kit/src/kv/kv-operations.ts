import type { KeyValueInput, KeyValueOutput } from "@quorate/simulation/checker";

/** The exports of `@quorate/kv` that `perform` needs. Pass the module itself. */
export interface KvFunctions<ValueCompare, VersionCompare, Operation> {
  readonly KvError: abstract new (...parameters: never[]) => { readonly code: string };
  put(key: string, value: string): Operation;
  value(key: string, operator: "=", expected: string): ValueCompare;
  version(key: string, operator: "=", expected: number): VersionCompare;
  utf8(bytes: Uint8Array): string;
}

/** The part of `KvClient` that `perform` calls. */
export interface OperationClient<Compare, Operation> {
  get(key: string): Promise<{ readonly value: Uint8Array } | undefined>;
  put(key: string, value: string): Promise<WriteOutcome<unknown>>;
  delete(key: string): Promise<WriteOutcome<{ readonly deleted: number }>>;
  transaction(change: {
    readonly compares: readonly Compare[];
    readonly success: readonly Operation[];
    readonly failure: readonly Operation[];
  }): Promise<WriteOutcome<{ readonly succeeded: boolean }>>;
}

type WriteOutcome<R> =
  | { readonly kind: "committed"; readonly result: R }
  | { readonly kind: "rejected"; readonly reason: string }
  | { readonly kind: "unknown" };

/** The result of an operation. `failed` means that it definitely had no effect. */
export type OperationResult =
  | { readonly kind: "done"; readonly output?: KeyValueOutput }
  | { readonly kind: "failed" | "unknown" };

/**
 * Runs one operation of the linearizability checker's key-value model against a real client.
 *
 * @throws If the client fails in a way that no injected fault explains.
 */
export async function perform<ValueCompare, VersionCompare, Operation>(
  kv: KvFunctions<ValueCompare, VersionCompare, Operation>,
  client: OperationClient<NoInfer<ValueCompare | VersionCompare>, NoInfer<Operation>>,
  input: KeyValueInput,
): Promise<OperationResult> {
  const { key } = input;
  switch (input.op) {
    case "get":
      return get(kv, client, key);
    case "put":
      return resultOf(await client.put(key, input.value), () => undefined);
    case "delete":
      return resultOf(await client.delete(key), ({ deleted }) => deleted === 1);
    case "compareAndSet": {
      const { expected, update } = input.value;
      const compare = expected === null ? kv.version(key, "=", 0) : kv.value(key, "=", expected);
      const change = { compares: [compare], success: [kv.put(key, update)], failure: [] };
      return resultOf(await client.transaction(change), ({ succeeded }) => succeeded);
    }
    case "append":
      throw new Error("the store cannot append"); // No workload generates appends.
  }
}

/** Records the last known value of the operation's key, for later compare-and-sets to expect. */
export function learn(
  seen: Map<string, string | null>,
  input: KeyValueInput,
  result: OperationResult,
): void {
  if (result.kind !== "done") return;
  if (input.op === "get") seen.set(input.key, result.output as string | null);
  if (input.op === "put") seen.set(input.key, input.value);
  if (input.op === "delete") seen.set(input.key, null);
  if (input.op === "compareAndSet" && result.output === true)
    seen.set(input.key, input.value.update);
}

async function get(
  kv: KvFunctions<unknown, unknown, unknown>,
  client: OperationClient<never, never>,
  key: string,
): Promise<OperationResult> {
  try {
    const found = await client.get(key);
    return { kind: "done", output: found ? kv.utf8(found.value) : null };
  } catch (error) {
    if (error instanceof kv.KvError && error.code === "unavailable") return { kind: "failed" };
    throw error;
  }
}

function resultOf<R>(
  outcome: WriteOutcome<R>,
  output: (result: R) => boolean | undefined,
): OperationResult {
  if (outcome.kind === "unknown") return { kind: "unknown" };
  if (outcome.kind === "rejected") {
    if (outcome.reason === "unavailable" || outcome.reason === "overloaded") {
      return { kind: "failed" };
    }
    throw new Error(`a write was rejected: ${outcome.reason}`);
  }
  const value = output(outcome.result);
  return value === undefined ? { kind: "done" } : { kind: "done", output: value };
}
