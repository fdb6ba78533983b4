/** Default time for a handler. It exceeds a store's 5 s timeout, so that the handler reports that. */
export const REQUEST_TIMEOUT_MS = 7_000;

/**
 * A service enforces the timeout itself, and the gateway waits this much longer. Silence therefore
 * means that the instance is frozen, while a slow handler gives 504 and is not run again.
 */
export const RESPONSE_GRACE_MS = 1_000;
