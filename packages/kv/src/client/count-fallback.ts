import type { CommandResult } from "../operation-result.ts";
import type { Operation } from "../operation.ts";
import { Abandoned } from "./attempts.ts";
import type { Caller } from "./call.ts";

/** Whether any range in `read` has `skipCount`. */
export function skipsCount(read: Operation): boolean {
  if (read.kind !== "transaction") return read.kind === "range" && read.skipCount === true;
  return read.success.some(skipsCount) || read.failure.some(skipsCount);
}

/** Calls `resend` instead of `caller` if a node rejects a read because it predates `skipCount`. */
export function withCountFallback(
  caller: Caller<CommandResult>,
  resend: () => void,
): Caller<CommandResult> {
  return {
    ended: (result) => {
      const isRejected = !(result instanceof Abandoned) && result.kind === "refused";
      if (isRejected && result.code === "malformed") resend();
      else caller.ended(result);
    },
    failed: (error) => caller.failed(error),
  };
}
