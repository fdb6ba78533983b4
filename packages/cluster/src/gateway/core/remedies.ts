/** Describes problems and alerts, and says what an operator can do about them. */
import type { Alert } from "./alert-rules.ts";
import { type Observed, type Problem, subjectOf } from "./diagnosis.ts";
import { listed } from "./outages.ts";

/** By the name of a standard alert rule. */
const ALERT_REMEDIES = new Map([
  ["no-leader", "Check that a majority of the nodes are up and can reach each other."],
  ["no-instance", "Fix the error in the service's output, and restart it."],
  ["down", "Read its output, and start it if it does not restart."],
  ["keeps-dying", "Fix the error in its output, or check whether it runs out of memory."],
  ["lag", "Check that node's disk, CPU and network."],
  ["disk", "Free some space, or enlarge the disk."],
  ["quota", "Delete keys, and compact the store."],
  [
    "errors",
    "Read the output of the services. The alert ends about two minutes after the failures.",
  ],
  ["stalled", "Check that the workers are running, and read their output."],
]);

export function remedyForAlert({ rule, subject }: Alert): string {
  if (rule === "dead-letters") return `Run "jobs dead list ${subject}", and retry or discard them.`;
  return ALERT_REMEDIES.get(rule) ?? `This is the alert "${rule}".`;
}

export function describeProblem(
  { kind, subjects, details = [] }: Problem,
  { nodes, change }: Observed,
): readonly [problem: string, remedy: string] {
  const [first] = subjects;
  switch (kind) {
    case "no-majority": {
      const up = nodes.filter(({ state }) => state === "up");
      const state = up.some(({ id }) => subjects.includes(id)) ? "down or without a vote" : "down";
      const doubt = up.length > 0 ? "" : " If they are running, check this gateway's network.";
      return [
        `${subjectOf(subjects)} ${state}, so no majority can write`,
        `Fix the causes below, and start the nodes with their data.${doubt}`,
      ];
    }
    case "no-leader":
      return [
        `no node leads ${listed(subjects)}`,
        'If this lasts more than a few seconds, read the "currently:" lines below.',
      ];
    case "no-instance":
      return [
        `no instance of ${listed(subjects)} is healthy`,
        "Fix the error in its output, and restart it.",
      ];
    case "full":
      return [`${first} is full, and rejects writes`, "Delete keys, and compact it."];
    case "corrupt":
      return [
        `${first} has corrupt or missing data`,
        `Check its disk, and run "nodes repair ${first}".`,
      ];
    case "change-stopped":
      return [`a membership change has stopped (${first})`, "Repeat its command to resume it."];
    case "nodes-down":
      return [
        `${subjectOf(subjects)} down, but writes continue`,
        remedyForNodes(subjects, nodes, change),
      ];
    case "slow":
      return [
        `${subjectOf(subjects)} slow to respond`,
        "If this lasts, check the CPU and the disk.",
      ];
    case "no-vote":
      return [
        `${first} has no vote in ${listed(details)}`,
        change
          ? `Wait for the membership change (${change.what}).`
          : `If this lasts, run "nodes repair ${first}".`,
      ];
    case "out-of-service":
      return [
        `${subjectOf(subjects)} out of service`,
        `If this lasts, read the output of ${first}.`,
      ];
    case "reported":
      return [
        `${first} reports "${details[0]}"`,
        "If this lasts, read its output, and check the disks and the network.",
      ];
  }
}

/**
 * Returns the advice for nodes that are down. It suggests `nodes replace` only if no membership
 * change is in progress, because a second change would be rejected.
 */
export function remedyForNodes(
  down: readonly string[],
  nodes: Observed["nodes"],
  change: Observed["change"],
): string {
  const id = down.find((each) => each !== change?.leaves);
  if (!change) return `If ${id} does not restart, start it or run "nodes replace ${id}".`;
  if (id !== undefined) return `If ${id} does not restart, start it (${change.what}).`;
  const awaited = nodes.find(({ isAwaited }) => isAwaited);
  return awaited ? `${change.what}, and has yet to start.` : `${change.what}: wait for that.`;
}
