import type { Program } from "./definition.ts";

/** Why a replica's state can no longer be trusted. */
export interface Divergence {
  /**
   * - `different-result`: the action changed this replica's state differently from another's.
   * - `unknown-action`: this node's code does not have the action.
   */
  readonly kind: "different-result" | "unknown-action";
  readonly action: string;
  /** The log index of the call. */
  readonly index: number;
  /** Whether the call was made by code of another version. */
  readonly isForeign?: boolean;
}

const NONDETERMINISTIC =
  /Date\.now\(\)|new Date\(\)|Math\.random\(\)|performance\.now\(\)|(?<!this\.)randomUUID\(\)/;

export function describeDivergence({ kind, action, index }: Divergence, program: Program): string {
  const call = `the action ${JSON.stringify(action)} at log index ${index}`;
  if (kind === "unknown-action") return `this node's code does not have ${call}`;
  const suspect = nondeterministicCallIn(action, program);
  const cause = suspect
    ? `It calls ${suspect}`
    : "If its code, or a constant or function that it uses, was edited, increase version. Otherwise it uses the time, random numbers or variables outside the state";
  return (
    `${call} changed the state differently on this node than when it first ran. ${cause}; ` +
    "use this.now, this.random() and this.randomUUID(), or pass such values as arguments"
  );
}

/** Finds a call such as `Date.now` in the action's own source text. */
export function nondeterministicCallIn(action: string, program: Program): string | undefined {
  return NONDETERMINISTIC.exec(String(program.actions.get(action)))?.[0];
}
