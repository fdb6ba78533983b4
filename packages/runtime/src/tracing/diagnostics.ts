import type * as Diagnostics from "node:diagnostics_channel";

/** Undefined in browsers, where the packages that run there publish nothing. */
export const diagnostics: typeof Diagnostics | undefined = globalThis.process?.getBuiltinModule?.(
  "node:diagnostics_channel",
);
