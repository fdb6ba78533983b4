import type { Unsubscribe } from "@quorate/transport";
import { messageOf } from "@quorate/runtime/options/internal";
import type { MembershipChange, ReconfigurableNode } from "../driver/reconfigurable-log.ts";
import { KEEP_DIRECTORY, ReplicationError } from "../replication-error.ts";
import type { Contacts } from "./contacts.ts";
import {
  allMembers,
  CHANGE_PROTOCOL,
  type ChangeRequest,
  type ChangeResponse,
  decodeChangeRequest,
  encodeJson,
  OWN_ACTIONS,
} from "./member-protocol.ts";
import type { MemberTransport } from "./member-transport.ts";
import { describeMissingRole, type Roles } from "./roles.ts";

const CHANGE_IN_PROGRESS: ChangeResponse = {
  kind: "retry",
  reason: "another membership change is in progress",
};

/** Handles requests for membership changes. Only the leader makes them; others reply `retry`. */
export function serveChanges(
  transport: MemberTransport,
  log: ReconfigurableNode,
  contacts: Contacts,
  roles: Pick<Roles, "of">,
): Unsubscribe {
  return transport.onRequest(CHANGE_PROTOCOL, async (from, bytes, signal) => {
    const request = decodeChangeRequest(bytes);
    const isOwn = OWN_ACTIONS.some((action) => action === request?.action);
    if (!request || (isOwn && request.address !== from)) {
      return encodeJson({ kind: "invalid", reason: "the membership request is not valid" });
    }
    // A node that has been removed may no longer count as a member, and must still learn of it.
    if (roles.of(from) === "client" && request.action !== "confirm-removed") {
      const reason = describeMissingRole(isOwn ? "member" : "operator");
      return encodeJson({ kind: "invalid", reason });
    }
    try {
      return encodeJson(await handle(request, log, contacts, signal));
    } catch (error) {
      if (!(error instanceof ReplicationError)) throw error;
      const kind = error.code === "invalid-option" ? "invalid" : "retry";
      return encodeJson({ kind, reason: error.message });
    }
  });
}

async function handle(
  request: ChangeRequest,
  log: ReconfigurableNode,
  contacts: Contacts,
  signal: AbortSignal,
): Promise<ChangeResponse> {
  const { action, address, timeoutMs } = request;
  const { nodeId, role, term, voters, clusterId } = log.status();
  if (role !== "leader") return { kind: "retry", reason: `${nodeId} is not the leader` };
  if (request.clusterId !== undefined && request.clusterId !== clusterId) {
    return { kind: "retry", reason: `${nodeId} is the leader of another cluster` };
  }
  const isMember = (): boolean => allMembers(log.status()).includes(address);
  const apply = (change: MembershipChange): Promise<ChangeResponse> =>
    reconfigure(log, change, request, isMember(), signal);
  switch (action) {
    case "prepare-join": {
      const problem = await checkDialable(address, contacts);
      if (problem) return { kind: "retry", reason: `the leader ${nodeId} ${problem}` };
      // The read proves that this node is still the leader, so its member list is current.
      const { index } = await log.read(() => undefined, { timeoutMs, signal });
      // A read outlasts an election. The sender may have been replaced by a node with its data.
      if (log.status().term !== term) return { kind: "retry", reason: "the leader has changed" };
      if (isMember()) return apply({ remove: address });
      // Until a removal commits, too many voters may lack it, and would stop the empty node.
      if (log.hasUncommittedConfiguration?.()) return CHANGE_IN_PROGRESS;
      return { kind: "done", index, wasMember: false };
    }
    case "add-voter":
    case "add-learner":
      contacts.dial([address]);
      return apply(action === "add-voter" ? { add: address } : { addLearner: address });
    case "confirm-removed":
      if (isMember()) return { kind: "invalid", reason: `${address} is a member` };
      // Committing a change that alters nothing proves that the earlier removal is final.
      return apply({ remove: address });
    case "promote":
      if (!isMember()) return { kind: "invalid", reason: "it is not a member" };
      return apply({ add: address });
    case "lead":
    case "step-down": {
      if (!voters.includes(address)) return { kind: "invalid", reason: "it is not a voter" };
      const isDone = (address === nodeId) === (action === "lead");
      if (!isDone && voters.length === 1)
        return { kind: "invalid", reason: "it is the only voter" };
      // A node that was deposed without knowing it must not report success.
      if (isDone) await log.read(() => undefined, { timeoutMs, signal });
      else if (action === "step-down") await log.transferLeadership();
      // A transfer suspends writes until it fails, so it is not attempted in vain.
      else if (log.status().followers?.[address]?.active) await log.transferLeadership(address);
      else return { kind: "no-quorum", reason: "it does not respond to the leader" };
      return { kind: "done", index: 0, wasMember: true };
    }
    case "remove":
      if (voters.length === 1 && voters[0] === address) {
        return { kind: "invalid", reason: "the node is the last voter; add another voter first" };
      }
      if (address === nodeId && (await tryHandOver(log))) {
        return { kind: "retry", reason: `${nodeId} handed over its leadership` };
      }
      return apply({ remove: address });
  }
}

/**
 * A node that can dial out but cannot be dialed would be unreachable for clients and new members.
 */
async function checkDialable(address: string, contacts: Contacts): Promise<string | undefined> {
  try {
    const name = await contacts.identify(address);
    return name === address ? undefined : `dialed ${address} and reached ${name}; check advertise`;
  } catch (error) {
    return `cannot dial ${address}; check listen and advertise (${messageOf(error)})`;
  }
}

/** A leader can remove itself, but a transfer first lets the proposals in flight commit. */
async function tryHandOver(log: ReconfigurableNode): Promise<boolean> {
  try {
    await log.transferLeadership();
    return true;
  } catch {
    return false;
  }
}

async function reconfigure(
  log: ReconfigurableNode,
  change: MembershipChange,
  { force, timeoutMs }: ChangeRequest,
  wasMember: boolean,
  signal: AbortSignal,
): Promise<ChangeResponse> {
  const outcome = await log.reconfigure(change, { force, timeoutMs, signal });
  if (outcome.kind === "committed") return { kind: "done", index: outcome.index, wasMember };
  if (outcome.reason === "no-quorum") {
    const reason = "a majority of the resulting voters is not reachable";
    // A joining node may itself be the voter that has not responded yet.
    return { kind: "remove" in change ? "no-quorum" : "retry", reason };
  }
  if (outcome.reason === "wrong-cluster") {
    const reason = `the node has the data of another cluster; start it with an empty directory. ${KEEP_DIRECTORY}`;
    return { kind: "invalid", reason };
  }
  if (outcome.reason === "overloaded") return CHANGE_IN_PROGRESS;
  const kind = outcome.kind === "unknown" ? "unknown" : "retry";
  return { kind, reason: `the leader did not commit the change (${outcome.reason})` };
}
