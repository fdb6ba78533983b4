/** The conventional exit code after Ctrl-C. */
export const EXIT_INTERRUPTED = 130;

const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** A request to stop this program. */
export interface StopSignal {
  /** Resolves on the first SIGINT (Ctrl-C), SIGTERM or SIGHUP. */
  readonly received: Promise<void>;
  readonly isReceived: boolean;
  /** Restores the default handling of the signals. */
  ignore(): void;
}

/**
 * Handles SIGINT, SIGTERM and SIGHUP. The first signal lets the caller shut down gracefully. The
 * second exits immediately, and supervised processes then stop on their own.
 */
export function stopSignal(): StopSignal {
  let isReceived = false;
  const { promise: received, resolve } = Promise.withResolvers<void>();
  const listener = (): void => {
    if (isReceived) process.exit(EXIT_INTERRUPTED);
    isReceived = true;
    resolve();
  };
  for (const signal of SIGNALS) process.on(signal, listener);
  return {
    received,
    get isReceived() {
      return isReceived;
    },
    ignore: () => {
      for (const signal of SIGNALS) process.off(signal, listener);
    },
  };
}
