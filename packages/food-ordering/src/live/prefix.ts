/** The prefix of the live counts in the coordination store. */
export const LIVE_PREFIX = "live/";
