import pc from "picocolors";
import type { Alert } from "../core/alert-rules.ts";
import { diagnose, isOutage, type Observed } from "../core/diagnosis.ts";
import { describeProblem, remedyForAlert } from "../core/remedies.ts";
import { isAboutJobs } from "../job-rules.ts";

/** Says in one line whether a cluster is healthy. If not, names its worst problem and the remedy. */
export function healthLine(status: Observed, alerts: readonly Alert[]): string {
  const { problems, planned } = diagnose(status);
  const [worst] = problems;
  const alert = alerts.find((each) => !isAboutJobs(each));
  // An alert says more than a node's own words.
  if (worst && !(alert && worst.kind === "reported")) {
    const text = describeProblem(worst, status).join(". ");
    return isOutage(worst) ? pc.red(`Unhealthy: ${text}`) : pc.yellow(`Degraded: ${text}`);
  }
  if (alert) return pc.yellow(`Degraded: ${alert.text}. ${remedyForAlert(alert)}`);
  const state = planned.length === 0 ? "every process is up" : `${planned.join(", ")} as requested`;
  const healthy = pc.green(`Healthy: ${state}, and every store has a leader.`);
  // The cluster works, and scripts wait for "Healthy", whatever the application's jobs do.
  const [jobs] = alerts;
  return jobs ? `${healthy} ${pc.yellow(`But ${jobs.text}. ${remedyForAlert(jobs)}`)}` : healthy;
}
