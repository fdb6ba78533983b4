import { emitWarning } from "@quorate/runtime";

const emitted = new Set<string>();

/** Emits a warning once per process. `message` must come from a small, fixed set. */
export function emitWarningOnce(code: string, message: string): void {
  if (emitted.has(message)) return;
  emitted.add(message);
  emitWarning(code, message);
}
