import type { ClusterHealth } from "../../nodes/cluster-health.ts";
import type { BackgroundStatus } from "../core/availability.ts";
import { diagnose, subjectsOf } from "../core/diagnosis.ts";
import { partsOf } from "../part-status.ts";
import type { AdministeredStatus } from "./status.ts";

/**
 * Converts a status to the input of the alert rules. It omits the effects of requested changes,
 * such as the lag of a joining node or an instance that is down for a restart.
 */
export function sampleOf(
  status: AdministeredStatus & { readonly backgroundProcesses: readonly BackgroundStatus[] },
): ClusterHealth {
  const { shards, services, backgroundProcesses, change } = status;
  const diagnosis = diagnose(status);
  const { nodes } = diagnosis;
  const down = new Set([
    ...subjectsOf(diagnosis, "nodes-down"),
    ...subjectsOf(diagnosis, "out-of-service"),
  ]);
  const replicas = nodes
    .filter(({ id }) => id !== change?.joins && id !== change?.leaves)
    .flatMap(({ id: node, report }) =>
      (report?.shards ?? []).map(({ name: group, log }) => {
        const { commitIndex = 0 } = shards.find(({ name }) => name === group) ?? {};
        return { node, group, behind: commitIndex - log.appliedIndex };
      }),
    );
  const parts = partsOf(nodes);
  const backlog = parts.find((part) => part.backlog)?.backlog;
  return {
    groups: [...shards, ...parts.filter(({ isLeaderMissing }) => isLeaderMissing)],
    replicas,
    // `down` also has the instances that the balancer merely avoids. They are registered and so are
    // running, which is why the state must agree.
    processes: [...nodes, ...backgroundProcesses, ...services].map((each) => ({
      ...each,
      isUp: !down.has(each.id) || (each.state !== "down" && each.state !== "unregistered"),
    })),
    unavailableServices: subjectsOf(diagnosis, "no-instance"),
    ...(backlog && { backlog }),
  };
}
