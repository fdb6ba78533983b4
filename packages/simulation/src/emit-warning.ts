/** The globals used for warnings. Browsers have no `process`. */
interface Host {
  readonly process?: { emitWarning?(message: string, options: object): void };
  readonly console: { warn(message: string): void };
}

/** Reports input that is valid but probably makes a test check less than its author intended. */
export function emitWarning(code: string, message: string): void {
  const { process, console } = globalThis as unknown as Host;
  if (process?.emitWarning) process.emitWarning(message, { type: "QuorateWarning", code });
  else console.warn(message);
}

const emitted = new Set<string>();

/** Emits a warning once per process. `message` must come from a small, fixed set. */
export function emitWarningOnce(code: string, message: string): void {
  if (emitted.has(message)) return;
  emitted.add(message);
  emitWarning(code, message);
}
