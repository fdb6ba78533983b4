/**
 * The stored name of a branch: `quorate/NAME/ATTEMPT/KEY`.
 *
 * ATTEMPT is the transaction's ID. If the caller chose the ID, `~` and a random token follow,
 * because several attempts may then share it. KEY is the participant's name. For an action, a dot
 * and a number follow.
 */
import type { Verdict } from "./core/coordinator.ts";

export interface BranchName {
  readonly id: string;
  readonly attempt: string;
  readonly participant: string;
}

export function branchPrefix(name: string): string {
  return `quorate/${name}/`;
}

export function parseBranchName(prefix: string, branch: string): BranchName {
  const [attempt = "", key = ""] = branch.slice(prefix.length).split("/");
  const [id = ""] = attempt.split("~");
  const [participant = ""] = key.split(".");
  return { id, attempt, participant };
}

/** The stored decision that commits this attempt. */
export function commitOf(attempt: string): string {
  return `commit ${attempt}`;
}

/**
 * Returns the verdict that a stored decision implies for an attempt. If another attempt with the
 * same ID has committed, this one aborts.
 */
export function verdictOf(attempt: string, decision: string): Verdict {
  return decision === commitOf(attempt) ? "commit" : "abort";
}
