/** Compares a program's declaration with what the stores of its cluster hold. */
import { type ExtendedKvClient, type KvClient, withPrefix } from "@quorate/kv";
import { ClusterError } from "../cluster-error.ts";

/** The stores that a program would add, and those of the cluster that it does not declare. */
export interface Exchange {
  readonly gained: readonly string[];
  readonly omitted: readonly string[];
}

/**
 * Returns an error if a program would add a store while it omits one with keys. That is what a
 * rename looks like, and the store with the new name would be empty.
 *
 * @throws {KvError} if a store is unavailable.
 */
export async function renameError(
  { gained, omitted }: Exchange,
  clientOf: (store: string) => Pick<KvClient, "range">,
): Promise<ClusterError | undefined> {
  const used: string[] = [];
  for (const store of omitted) {
    const { kvs } = await clientOf(store).range(withPrefix(""), { limit: 1 });
    if (kvs.length > 0) used.push(store);
  }
  if (used.length === 0) return undefined;
  const lost = used.join(", ");
  return new ClusterError(
    "invalid-option",
    `the program adds ${gained.join(", ")} and omits ${lost}, but a store cannot be renamed: the new one ` +
      `would be empty. To add it anyway, also list ${lost} in stores, for at least one start`,
  );
}

/** Returns a warning for each store whose quota is known to differ from the declared one. */
export async function describeOtherQuotas(
  stores: ReadonlyMap<string, Pick<ExtendedKvClient, "configure">>,
  declared: number | undefined,
): Promise<string[]> {
  if (declared === undefined) return [];
  const warnings = [...stores].map(async ([name, kv]) => {
    const outcome = await kv.configure({});
    if (outcome.kind !== "committed" || outcome.result.quotaBytes === declared) return [];
    return [
      `the quota of ${name} is ${outcome.result.quotaBytes} bytes, because the declared one applies ` +
        `only to a new cluster; to change it, call stores.${name}.configure({ quotaBytes: ${declared} })`,
    ];
  });
  return (await Promise.all(warnings)).flat();
}
