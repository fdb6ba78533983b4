import { emitWarning } from "@quorate/runtime/internal";
import { systemClock, withTimeout } from "@quorate/runtime";
import { messageOf } from "@quorate/runtime/options/internal";

/** Leaves most of `STOP_TIMEOUT_MS` to the program's own `stop`. */
const BEFORE_EXIT_TIMEOUT_MS = 2_000;

let hook: (() => unknown) | undefined;

/** Sets the function that this process calls after a graceful stop. */
export function setBeforeExit(beforeExit: (() => unknown) | undefined): void {
  hook = beforeExit;
}

/** Calls that function, at most once. Its failure does not make the stop a failure. */
export async function runBeforeExit(): Promise<void> {
  const call = hook;
  hook = undefined;
  if (!call) return;
  try {
    await withTimeout(systemClock, BEFORE_EXIT_TIMEOUT_MS, new AbortController(), async () =>
      call(),
    );
  } catch (error) {
    emitWarning("QUORATE_BEFORE_EXIT", `beforeExit failed: ${messageOf(error)}`, { err: error });
    // A process warning is printed in the next tick.
    await new Promise((resolve) => setImmediate(resolve));
  }
}
