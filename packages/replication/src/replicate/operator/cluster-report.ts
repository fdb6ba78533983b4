/** Combines the reports of a cluster's nodes into the result of `status`. */
import { allMembers } from "../../member/member-protocol.ts";
import type { ClusterReport, MemberReport, NodeReport } from "./protocol.ts";

/** Resolves to a node's report, or to the reason why there is none. */
type Query = (address: string) => Promise<NodeReport | string>;

export async function reportCluster(
  address: string,
  own: NodeReport,
  query: Query,
): Promise<ClusterReport> {
  const reports = new Map<string, NodeReport | string>([[address, own]]);
  const queryMembersOf = async (report: NodeReport): Promise<void> => {
    const missing = allMembers(report).filter((member) => !reports.has(member));
    await Promise.all(missing.map(async (member) => reports.set(member, await query(member))));
  };
  const isOwnCluster = ({ clusterId }: NodeReport): boolean =>
    clusterId === (own.clusterId ?? clusterId);
  await queryMembersOf(own);
  // A deposed leader may not know it yet, and this node's member list may be outdated.
  const [leader, view = own] =
    [...reports]
      .flatMap(([member, report]) =>
        typeof report !== "string" && report.isLeader && isOwnCluster(report)
          ? [[member, report] as const]
          : [],
      )
      .toSorted(([, a], [, b]) => b.term - a.term)[0] ?? [];
  await queryMembersOf(view);

  const members = allMembers(view)
    .toSorted()
    .map((member): MemberReport => {
      const report = reports.get(member)!;
      const role =
        member === leader ? "leader" : view.voters.includes(member) ? "voter" : "learner";
      const storedLag = view.followers?.[member]?.lag ?? null;
      if (typeof report === "string")
        return {
          address: member,
          role,
          state: "down",
          version: null,
          build: null,
          lag: storedLag,
          problems: [report],
        };
      const isMember = report.clusterId === (view.clusterId ?? report.clusterId);
      const lag = leader && isMember ? Math.max(0, view.commitIndex - report.appliedIndex) : null;
      const state = isMember ? stateOf(report) : "not ready";
      return {
        address: member,
        role,
        state,
        version: report.codeVersion,
        build: report.build ?? null,
        lag,
        problems: report.problems,
      };
    });
  return {
    clusterId: view.clusterId ?? null,
    leader: leader ?? null,
    term: view.term,
    isHealthy:
      !!leader &&
      members.every(({ state, problems }) => state === "ready" && problems.length === 0),
    stateVersion: view.version,
    stateBytes: view.stateBytes ?? null,
    quotaBytes: view.quotaBytes ?? null,
    history: view.history
      ? { sinceMs: view.history.sinceMs ?? null, backupLagMs: view.history.backupLagMs ?? null }
      : null,
    members,
  };
}

function stateOf({ isCaughtUp, isReady, version, codeVersion }: NodeReport): MemberReport["state"] {
  if (!isCaughtUp) return "not ready";
  if (isReady) return "ready";
  return version === codeVersion ? "not ready" : "upgrading";
}
