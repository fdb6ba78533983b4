/** Decides whether an empty node without `join` creates a cluster or joins one. */
import type { Listeners } from "@quorate/runtime/internal";
import { pause } from "@quorate/runtime";
import { requireThat } from "../driver/node-options.ts";
import { chooseCluster } from "./choose-cluster.ts";
import { warn } from "./cluster-watch.ts";
import type { MemberSettings } from "./member-options.ts";
import { type ClusterKey, type ClusterView, describeMismatch } from "./member-protocol.ts";
import type { ClusterLink } from "./request-change.ts";
import type { UnlistedMembers } from "./unlisted-members.ts";

const POLL_INTERVAL_MS = 200;
/** Time for a member outside `peers` to connect. TCP transports redial about every 200 ms. */
const LISTEN_MS = 250;
/** A wait of this length is reported once, as a process warning. */
const WARN_AFTER_MS = 15_000;

type Decision = "create" | "join" | { readonly wait: string; readonly isMistake?: boolean };

const RECOVERY_ADVICE =
  "If a majority of the voters lost their data, run recoverRaft or recoverPaxosLog (or recoverZab) on a node " +
  "that still has it";

/**
 * A vote in an unfinished first election is not data, and that election may need this node. A
 * majority that still awaits its first leader proves that nothing was committed.
 */
function findData(views: ReadonlyMap<string, ClusterView>): ReadonlyMap<string, ClusterView> {
  const awaiting = [...views.values()].filter((view) => view.awaitsFirstLeader).length;
  const withData = [...views].filter(([, view]) => !view.isEmpty);
  const isUnfinished = withData.every(
    ([, view]) => view.awaitsFirstLeader && awaiting > view.initialVoters.length / 2,
  );
  return new Map(isUnfinished ? [] : withData);
}

/** Decides from the views of the peers that have data. */
function followPeers(withData: ReadonlyMap<string, ClusterView>): Decision {
  const cluster = chooseCluster(withData);
  if (cluster?.leader !== undefined) return "join";
  const names = [...withData.keys()].join(", ");
  if (!cluster) return { wait: `its peers ${names} belong to different clusters` };
  return { wait: `it joins the cluster of ${names} once that has a leader. ${RECOVERY_ADVICE}` };
}

/** Returns undefined unless this node or an empty peer has found a member outside `peers`. */
async function followUnlisted(
  unlisted: UnlistedMembers,
  views: ReadonlyMap<string, ClusterView>,
): Promise<Decision | undefined> {
  if (chooseCluster(await unlisted.poll())?.leader !== undefined) return "join";
  const reported = [...views.values()].flatMap(({ waitsFor = [] }) => waitsFor);
  const names = [...new Set([...unlisted.addresses, ...reported])].sort().join(", ");
  if (names === "") return undefined;
  return {
    wait:
      `it joins the cluster of ${names} once that has a leader. ${RECOVERY_ADVICE}. ` +
      `To create an empty cluster instead, stop ${names} and restart the empty nodes`,
  };
}

/**
 * Creates a cluster only if every peer has been seen without data since this node started. A
 * majority is not enough: it may have lost its disks, while an unreachable peer has the only copy.
 *
 * @param own The cluster that this node would create.
 * @param views Views of empty peers.
 */
function decide(
  { address, peers, waitForAllPeers }: MemberSettings,
  own: ClusterKey,
  views: ReadonlyMap<string, ClusterView>,
): Decision {
  for (const [peer, view] of views) {
    const mismatch = describeMismatch(own, peer, view);
    if (mismatch === undefined) continue;
    // The only difference is that `peers` omits this node, which is then not an initial voter.
    if (!describeMismatch({ ...own, initialVoters: peers.toSorted() }, peer, view)) {
      return { wait: "it joins its peers once they have created their cluster" };
    }
    return { wait: `${mismatch}. Give all nodes the same peers`, isMistake: true };
  }
  const unseen = peers.filter((peer) => peer !== address && !views.has(peer));
  if (unseen.length === 0 || !waitForAllPeers) return "create";
  return {
    wait:
      `it is waiting for ${unseen.join(", ")}, which may have the cluster's data. ` +
      "A new cluster is created once all peers are running (waitForAllPeers)",
  };
}

interface Observer {
  readonly signal: AbortSignal;
  /** If it has addresses after the decision to join, they lead to the cluster and no peer does. */
  readonly unlisted: UnlistedMembers;
  readonly announcements: Listeners<[from: string, view: ClusterView]>;
  readonly sendView: (peers: Iterable<string>) => void;
  /** Called after each poll that does not decide. */
  readonly onWait: (reason: string) => void;
}

/**
 * Polls the peers until they decide. Nothing is stored before that, so correcting the options is
 * enough to fix a mistake.
 *
 * @throws {ReplicationError} `invalid-option` if peers that were running first have other options.
 */
export async function createOrJoin(
  link: ClusterLink,
  settings: MemberSettings,
  own: ClusterKey,
  { signal, unlisted, announcements, sendView, onWait }: Observer,
): Promise<"create" | "join"> {
  const { contacts, clock } = link;
  const others = settings.peers.filter((peer) => peer !== settings.address);
  const views = new Map<string, ClusterView>();
  let warnAtMs = clock.now() + WARN_AFTER_MS;
  const createAtMs = clock.now() + (settings.mayBeKnown ? LISTEN_MS : 0);
  let newPeer = new AbortController();
  // Empty nodes announce themselves, so the last one to start need not be running at the next poll.
  const unsubscribe = announcements.add((peer, view) => {
    if (!others.includes(peer) || views.has(peer)) return;
    views.set(peer, view);
    newPeer.abort();
  });
  try {
    await checkSpelling(link, others);
    contacts.dial(others);
    for (let isFirstPoll = true; ; isFirstPoll = false) {
      newPeer = new AbortController();
      // A poll that starts before `createAtMs` may miss a member outside `peers`, so it cannot
      // create a cluster.
      const earlyMs = createAtMs - clock.now();
      const survey = await contacts.survey(others);
      for (const [peer, view] of survey.views) views.set(peer, view);
      const outside = findData(views).size > 0 ? undefined : await followUnlisted(unlisted, views);
      signal.throwIfAborted();
      // A peer may have announced its data in the meantime.
      const withData = findData(views);
      if (withData.size > 0) unlisted.clear();
      const decision =
        withData.size > 0 ? followPeers(withData) : (outside ?? decide(settings, own, views));
      if (typeof decision !== "string")
        requireThat(!(decision.isMistake && isFirstPoll), decision.wait);
      sendView(survey.views.keys());
      if (decision === "create" && earlyMs > 0) {
        await pause(clock, Math.max(0, createAtMs - clock.now()), [signal]);
        continue;
      }
      if (typeof decision === "string") return decision;
      const reason = `${settings.address} has no data, and ${decision.wait}`;
      onWait(reason);
      if (clock.now() >= warnAtMs) {
        warn(reason);
        warnAtMs = Infinity;
      }
      await pause(clock, POLL_INTERVAL_MS, [signal, newPeer.signal]);
    }
  } finally {
    unsubscribe();
  }
}

async function checkSpelling({ contacts }: ClusterLink, peers: readonly string[]): Promise<void> {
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
}
