/** Decides which cluster a client uses when the nodes that it reaches belong to several. */
import { eraOf } from "../core/era.ts";
import { newestView } from "./contacts.ts";
import {
  allMembers,
  type ClusterKey,
  type ClusterView,
  describeMismatch,
} from "./member-protocol.ts";

type Response = [address: string, view: ClusterView];

/**
 * Once the ID of `cluster` is known, a node without an ID does not count: it may have been wiped.
 */
export function belongsTo(cluster: ClusterKey, node: ClusterKey): boolean {
  if (cluster.clusterId !== undefined) return node.clusterId === cluster.clusterId;
  return describeMismatch(cluster, "", node) === undefined;
}

/**
 * Picks a new client's cluster from its seeds' responses. If they disagree, a cluster is chosen
 * only if it has a leader and lists the other seeds as members while they do not list its nodes.
 * That is the situation after one member was wiped and created a cluster of its own. A recovered
 * cluster wins over nodes from before its recovery.
 */
export function chooseCluster(views: ReadonlyMap<string, ClusterView>): ClusterView | undefined {
  const identified = [...views].filter(
    ([, view]) =>
      view.clusterId !== undefined &&
      ![...views.values()].some((other) => isRecoveredFrom(view, other)),
  );
  const responses = identified.length > 0 ? identified : [...views];
  for (const [, candidate] of responses) {
    const own = responses.filter(([, view]) => belongsTo(candidate, view));
    const others = responses.filter(([, view]) => !belongsTo(candidate, view));
    const newest = newestView(own);
    if (others.length === 0) return newest ?? candidate;
    const isStrayMember = ([address, view]: Response): boolean =>
      newest !== undefined &&
      allMembers(newest).includes(address) &&
      !own.some(([member]) => allMembers(view).includes(member));
    if (others.every(isStrayMember)) return newest;
  }
  return undefined;
}

/**
 * Finds the cluster that has replaced `previous`, given that none of its nodes responds. Silence is
 * not enough, because they may only be restarting. The replacement must have been recovered from
 * it, or must occupy the addresses of all its voters, so that no voter can still have the data.
 */
export function findReplacement(
  previous: ClusterView,
  views: ReadonlyMap<string, ClusterView>,
): ClusterView | undefined {
  for (const candidate of views.values()) {
    if (candidate.clusterId === undefined || candidate.leader === undefined) continue;
    const isWiped = previous.voters.every(
      (voter) => views.get(voter)?.clusterId === candidate.clusterId,
    );
    if (isWiped || isRecoveredFrom(previous, candidate)) return candidate;
  }
  return undefined;
}

function isRecoveredFrom(original: ClusterView, view: ClusterView): boolean {
  const lineage = { ...original, clusterId: undefined };
  return eraOf(view.term) > eraOf(original.term) && belongsTo(lineage, view);
}
