/** Aborts on Ctrl-C and similar signals, which do not reach children in their own process groups. */
export function interruptionSignal(): AbortSignal {
  const interruption = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
    process.on(signal, () => interruption.abort(new Error(`interrupted by ${signal}`)));
  }
  return interruption.signal;
}
