import type { Entry } from "@quorate/replication/internal";
import {
  type Delivered,
  deliveredMessages,
  specEntry,
  specMembers,
  type SpecMessage,
} from "./spec-messages.ts";
import type { TlaValue } from "./tla-value.ts";
import type { CoreState, TracedCluster, Transition } from "./traced-cluster.ts";

/** An action of the specification, as `CoreTraces.tla` names it, and its arguments. */
export interface Step {
  readonly do: string;
  readonly node: string;
  readonly [argument: string]: TlaValue;
}

/**
 * Infers the actions of the published specification that explain each transition. A wrong guess can
 * only make the check fail, because TLC takes no forbidden action and compares the specification's
 * server with the core after each transition.
 */
export function stepsOf({
  voters,
  transitions,
}: Pick<TracedCluster, "voters" | "transitions">): Step[] {
  const delivered = deliveredMessages(transitions);
  return transitions.flatMap((transition) => {
    const { node, before, after } = transition;
    const steps = [
      ...causeSteps(transition),
      ...electionSteps(voters, transition),
      ...receiveSteps(transition, delivered),
      ...leaderSteps(transition, delivered),
      ...writeSteps(transition),
    ];
    const isSame = JSON.stringify(before) === JSON.stringify(after);
    return steps.length === 0 && isSame ? [] : [...steps, comparison(node, after)];
  });
}

function causeSteps({ node, cause }: Transition): Step[] {
  if (cause === "restarted") return actions(node, "Crash", "Restart");
  return cause === "written" ? actions(node, "EndWrite", "SendKept", "HearOneself") : [];
}

function electionSteps(nodes: readonly string[], transition: Transition): Step[] {
  const { node, cause, before, after } = transition;
  if (cause === "restarted") return [];
  const campaigns = after.term > before.term && after.vote === node;
  const receivedTerm = campaigns ? after.term - 1 : after.term;
  const isTermFromMessage = typeof cause !== "string" && cause.message.term === receivedTerm;
  const hasLost = before.role === "candidate" && after.role === "follower";
  return [
    ...(receivedTerm > before.term && isTermFromMessage
      ? [{ do: "HearOfTerm", node, term: receivedTerm }]
      : []),
    ...(receivedTerm === before.term && hasLost ? actions(node, "StepDownToFollower") : []),
    ...(campaigns ? actions(node, "Timeout") : []),
    ...(campaigns ? nodes.map((to) => ({ do: "RequestVote", node, to })) : []),
  ];
}

function receiveSteps(transition: Transition, delivered: Delivered): Step[] {
  const message = delivered.at.get(transition);
  if (!message) return [];
  const { node } = transition;
  const hear = { do: "Hear", node, message };
  // The specification sends a vote request once, however often it arrives.
  return message["mtype"] === "vote-request"
    ? [{ do: "DuplicateMessage", node, message }, hear]
    : [hear];
}

function leaderSteps(transition: Transition, delivered: Delivered): Step[] {
  const { node, before, after, led, proposed, sent } = transition;
  if (!led) return [];
  return [
    ...(before.role === "leader" ? [] : actions(node, "BecomeLeader")),
    ...(after.commitIndex > before.commitIndex ? actions(node, "AdvanceCommitIndex") : []),
    ...proposed.map((entry) => proposal(node, entry)),
    ...sent.flatMap(({ envelope }) =>
      (delivered.of.get(envelope) ?? [])
        .filter(({ mtype }) => mtype === "append-request")
        .map((message) => ({
          do: "AppendEntries",
          node,
          to: envelope.to,
          range: rangeOf(message),
        })),
    ),
    ...(after.role === "leader" ? [] : actions(node, "StepDownToFollower")),
  ];
}

function writeSteps({ node, after, beginsWrite, sent }: Transition): Step[] {
  const countsItself = beginsWrite && after.role === "leader";
  return [
    ...(beginsWrite ? actions(node, "BeginWrite") : []),
    ...(countsItself ? actions(node, "AppendEntriesToSelf") : []),
    ...(sent.length > 0 ? actions(node, "SendKept") : []),
  ];
}

function comparison(node: string, { members, vote = "nobody", ...state }: CoreState): Step {
  return { do: "Is", node, core: { ...state, vote, ...specMembers(members) } };
}

function proposal(node: string, entry: Entry): Step {
  const { type, value } = specEntry(entry);
  return type === "value"
    ? { do: "ClientRequest", node, value: value.val }
    : { do: "Reconfigure", node, members: value };
}

/** Returns the index of the message's first entry, and the index after its last. */
function rangeOf({ mprevLogIndex, mentries }: SpecMessage): readonly number[] {
  const first = (mprevLogIndex as number) + 1;
  return [first, first + (mentries as readonly TlaValue[]).length];
}

function actions(node: string, ...names: string[]): Step[] {
  return names.map((name) => ({ do: name, node }));
}
