/** A client that emits `error` events, which crash the process if they have no listener. */
export interface ErrorEmitter {
  on?(event: "error", listener: (error: Error) => void): unknown;
  listeners?(event: "error"): readonly unknown[];
}

const ignore = (): void => {};

/**
 * Adds a no-op `error` listener, so that a dropped connection does not crash the process. No error
 * is lost: the client reconnects automatically, the affected calls reject, and the application's
 * own listeners are still called.
 */
export function outliveErrors(client: ErrorEmitter): void {
  if (!client.listeners?.("error").includes(ignore)) client.on?.("error", ignore);
}
