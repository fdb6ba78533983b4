import { pause } from "@quorate/runtime";
import { TransportError } from "@quorate/transport";
import { requireThat } from "../driver/node-options.ts";
import { ReplicationError } from "../replication-error.ts";
import type { MemberSettings } from "./member-options.ts";
import { type ClusterView, describeMismatch } from "./member-protocol.ts";
import type { MemberRecord } from "./member-record.ts";
import { type ClusterLink, requestChange, RETRY_MS } from "./request-change.ts";

/**
 * Returns the record of an initial voter, or undefined if the node is to join.
 *
 * @throws {ReplicationError} `invalid-option`.
 */
export function initialVoterRecord(
  { address, peers, join, voting }: MemberSettings,
  algorithm: string,
): MemberRecord | undefined {
  if (join.length === 0) {
    requireThat(voting !== false, "voting: false requires join; initial members always vote");
    const initialVoters = [...new Set([address, ...peers])].sort();
    return { address, algorithm, initialVoters, state: "member" };
  }
  requireThat(
    peers.length === 0,
    "set either peers, to create a cluster, or join, to join an existing one, but not both",
  );
  requireThat(
    join.some((seed) => seed !== address),
    `join must name another node, not only this one (${address}); the first node needs no join`,
  );
  return undefined;
}

/**
 * Compares this node's initial voters with those of the peers that are already running. This runs
 * before anything is stored, so that correcting the options is enough to fix a mistake.
 *
 * @throws {ReplicationError} `invalid-option`.
 */
export async function checkPeers({ contacts }: ClusterLink, record: MemberRecord): Promise<void> {
  const peers = record.initialVoters.filter((voter) => voter !== record.address);
  const checks = peers.map(async (peer) => {
    // A peer that is down or rejects the connection is reported by `explain`.
    const name = await contacts.identify(peer).catch(() => peer);
    requireThat(
      name === peer,
      `peers lists ${peer}, but the node there advertises ${name}; ` +
        "spell each address the same way on every node",
    );
  });
  await Promise.all(checks);
  contacts.dial(peers);
  for (const [peer, view] of (await contacts.survey()).views) {
    const mismatch = describeMismatch(record, peer, view);
    requireThat(
      mismatch === undefined,
      `${mismatch}. Give all initial voters the same peers, or use join to add this node to a ` +
        "cluster that already exists",
    );
  }
}

/**
 * Finds the cluster and has its leader remove any former member at this address. That must happen
 * before the log starts, or an empty node would receive messages meant for a voter with data.
 *
 * @throws {ReplicationError} `unavailable` or `invalid-option`.
 */
export async function prepareJoin(
  link: ClusterLink,
  settings: MemberSettings,
  algorithm: string,
  deadlineMs: number,
): Promise<MemberRecord> {
  const { address, voting = true } = settings;
  const cluster = await findCluster(link, settings, deadlineMs);
  requireThat(
    cluster.algorithm === algorithm,
    `cannot join: the cluster runs ${cluster.algorithm}, but this node runs ${algorithm}`,
  );
  link.contacts.follow(cluster);
  await requestChange(link, { action: "prepare-join", address, cluster, deadlineMs });
  const joined = { voters: cluster.voters.filter((voter) => voter !== address), voting };
  return { address, algorithm, initialVoters: cluster.initialVoters, joined, state: "joining" };
}

async function findCluster(
  { contacts, clock }: ClusterLink,
  { address, join, joinTimeoutMs }: MemberSettings,
  deadlineMs: number,
): Promise<ClusterView> {
  const seeds = join.filter((seed) => seed !== address);
  for (;;) {
    const { views, newest, problems, isRefused } = await contacts.discover(seeds);
    if (newest) return newest;
    const reasons = [...[...views.keys()].map((seed) => `${seed} has no leader`), ...problems];
    if (isRefused) throw new TransportError("refused", `cannot join: ${reasons.join("; ")}`);
    if (clock.now() >= deadlineMs) {
      const message = `could not join a cluster within ${joinTimeoutMs} ms: ${reasons.join("; ")}`;
      throw new ReplicationError("unavailable", message);
    }
    await pause(clock, 4 * RETRY_MS);
  }
}
