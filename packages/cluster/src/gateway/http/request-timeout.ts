/** Default time for a handler. It exceeds a store's 5 s timeout, so that the handler reports that. */
export const REQUEST_TIMEOUT_MS = 7_000;
