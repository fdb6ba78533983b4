import { colored } from "@quorate/runtime/command-line/internal";
import type { Alert } from "../core/alert-rules.ts";
import { diagnose, isOutage, type Observed } from "../core/diagnosis.ts";
import { describeProblem, remedyForAlert } from "../core/remedies.ts";

/** Says in one line whether a cluster is healthy. If not, names its worst problem and the remedy. */
export function healthLine(status: Observed, alerts: readonly Alert[]): string {
  const { problems, planned } = diagnose(status);
  const [worst] = problems;
  // Skips `down` alerts for processes that are leaving or have left. Such an alert takes some
  // seconds to resolve, and its remedy would advise starting the process again.
  const alert = alerts.find(
    ({ rule, subject }) =>
      rule !== "dead-letters" && (rule !== "down" || !subject || isKnown(subject, status)),
  );
  // A diagnosed problem wins over an alert, unless it is only a line that a node has `reported`.
  if (worst && !(alert && worst.kind === "reported")) {
    const text = describeProblem(worst, status).join(". ");
    return isOutage(worst)
      ? colored("red", `Unhealthy: ${text}`)
      : colored("yellow", `Degraded: ${text}`);
  }
  if (alert) return colored("yellow", `Degraded: ${alert.text}. ${remedyForAlert(alert)}`);
  const state = planned.length === 0 ? "every process is up" : `${planned.join(", ")} as requested`;
  // Dead letters are failures of the application's jobs, and must not hold up work on the cluster.
  const letters = alerts.find(({ rule }) => rule === "dead-letters");
  const note = letters ? ` ${letters.text}. ${remedyForAlert(letters)}` : "";
  return colored("green", `Healthy: ${state}, and every store has a leader.${note}`);
}

function isKnown(
  id: string,
  { nodes, services = [], backgroundProcesses = [], change }: Observed,
): boolean {
  return (
    id !== change?.leaves &&
    [...nodes, ...services, ...backgroundProcesses].some((each) => each.id === id)
  );
}
