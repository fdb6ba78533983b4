/** The globals used for warnings. Browsers have no `process`. */
interface Host {
  readonly process?: { emitWarning?(message: string, options: object): void };
  readonly console: { warn(message: string): void };
}

/**
 * Emits a process warning of the type `QuorateWarning`.
 *
 * @internal
 */
export function emitWarning(code: string, message: string): void {
  const { process, console } = globalThis as unknown as Host;
  if (process?.emitWarning) process.emitWarning(message, { type: "QuorateWarning", code });
  else console.warn(message);
}
