/** The two steps by which a node joins a running cluster: one before its log starts, one after. */
import { pause } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { TransportError } from "@quorate/transport";
import { requireThat } from "../driver/node-options.ts";
import type { ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { ReplicationError } from "../replication-error.ts";
import { chooseCluster } from "./choose-cluster.ts";
import type { MemberSettings } from "./member-options.ts";
import { allMembers, type ClusterView } from "./member-protocol.ts";
import type { MemberRecord } from "../identity/member-record.ts";
import { type ClusterLink, requestChange, RETRY_MS } from "./request-change.ts";

export interface JoinAttempt {
  readonly link: ClusterLink;
  readonly settings: MemberSettings;
  readonly signal: AbortSignal;
  readonly deadlineMs: number;
}

/** The other nodes that the options name. */
export function seedsOf({ address, join, peers }: MemberSettings): readonly string[] {
  return [...new Set([...join, ...peers])].filter((seed) => seed !== address);
}

/**
 * Finds the cluster and has its leader remove any former member at this address. That must happen
 * before the log starts, or an empty node would receive messages meant for a voter with data.
 *
 * @throws {ReplicationError} `unavailable` or `invalid-option`.
 */
export async function prepareJoin(attempt: JoinAttempt, algorithm: string): Promise<MemberRecord> {
  const { link, settings, ...limits } = attempt;
  const { address, voting = true } = settings;
  const cluster = await findCluster(attempt);
  requireThat(
    cluster.algorithm === algorithm,
    `cannot join: the cluster runs ${cluster.algorithm}, but this node runs ${algorithm}`,
  );
  link.contacts.follow(cluster);
  await requestChange(link, { action: "prepare-join", address, cluster, ...limits });
  // Any leader accepts a request without a cluster ID, also that of a cluster which wiped nodes
  // have created since. Its voters are not those of `cluster`.
  if (cluster.clusterId === undefined && (await findCluster(attempt)).clusterId !== undefined) {
    return prepareJoin(attempt, algorithm);
  }
  const joined = { voters: cluster.voters.filter((voter) => voter !== address), voting };
  return { address, algorithm, initialVoters: cluster.initialVoters, joined, state: "joining" };
}

async function findCluster({
  link,
  settings,
  signal,
  deadlineMs,
}: JoinAttempt): Promise<ClusterView> {
  const seeds = seedsOf(settings);
  requireThat(
    seeds.length > 0,
    `join must name another node, not only this one (${settings.address}); the first node needs no join`,
  );
  for (;;) {
    signal.throwIfAborted();
    const { views, problems, isRefused } = await link.contacts.discover(seeds);
    const cluster = chooseCluster(new Map([...views].filter(([, view]) => !view.isEmpty)));
    if (cluster?.leader !== undefined) return cluster;
    const responses = [...views].map(([seed, { leader, clusterId }]) =>
      leader === undefined
        ? `${seed} has no leader`
        : `${seed} belongs to the cluster ${clusterId}`,
    );
    const message = `cannot join: ${[...responses, ...problems].join("; ")}`;
    if (isRefused) throw new TransportError("refused", message);
    if (link.clock.now() >= deadlineMs) throw new ReplicationError("unavailable", message);
    await pause(link.clock, 4 * RETRY_MS, [signal]);
  }
}

/** Asks the leader to add this node, and waits until the local log has the change. */
export async function completeJoin(
  { link, settings, ...limits }: JoinAttempt,
  log: ReconfigurableNode,
  record: MemberRecord,
): Promise<void> {
  const { address, voting } = settings;
  // After an interrupted join, the stored voters may all have been replaced.
  void link.contacts.discover(seedsOf(settings));
  const action = (voting ?? record.joined?.voting) ? "add-voter" : "add-learner";
  const { index } = await requestChange(link, { action, address, cluster: record, ...limits });
  for (;;) {
    const status = log.status();
    const hasRole = action === "add-voter" ? status.isVoter : status.learners.includes(address);
    if (hasRole && status.appliedIndex >= index && allMembers(status).includes(address)) return;
    if (status.role === "stopped" || link.clock.now() >= limits.deadlineMs) {
      const message = `${address} was added but has not caught up (${log.explain().join("; ")})`;
      throw markMaybeApplied(
        new ReplicationError("unavailable", `${message}. The join continues whenever it runs`),
      );
    }
    await pause(link.clock, RETRY_MS);
  }
}
