/**
 * The commit of release 0.3.0. Its processes work beside today's, and the programs of its manual
 * keep working. Tests read it from the history: in a shallow clone, run `git fetch --unshallow`.
 */
export const PREVIOUS_RELEASE = "563b568a";
