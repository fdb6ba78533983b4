import { CLOCK_AND_RANDOM, is, type Rule } from "@quorate/runtime/options/internal";

/**
 * Rules for a `dependencies` argument. They accept all parts of a simulated node's environment, so
 * that one object can be passed to a node and to its clients.
 */
export const ENVIRONMENT_RULES: Readonly<
  Record<"clock" | "random" | "fileSystem" | "transport" | "name", Rule>
> = {
  ...CLOCK_AND_RANDOM,
  fileSystem: is.anything,
  transport: is.anything,
  name: is.anything,
};
