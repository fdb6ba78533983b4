import { KvError } from "../kv-error.ts";
import type { CommandResult } from "../operation-result.ts";

/** Narrows a result to the given kind. @throws {KvError} `corrupt` if it has another kind. */
export function expected<K extends CommandResult["kind"]>(
  result: CommandResult,
  kind: K,
): Extract<CommandResult, { readonly kind: K }> {
  if (result.kind === kind) return result as Extract<CommandResult, { readonly kind: K }>;
  throw new KvError("corrupt", `a node replied to a ${kind} with the result of a ${result.kind}`);
}
