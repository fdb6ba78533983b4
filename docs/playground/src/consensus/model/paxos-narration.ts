import { formatBallot } from "@quorate/paxos";
import type { LogMessage } from "@quorate/paxos/log/internal";
import type { Entry } from "@quorate/replication/internal";
import { shownSlot } from "./paxos-slots.ts";
import { type MessageLabel, type NodeState, type Note, type Receipt, valueOf } from "./replica.ts";
import { listOf, nameOfRange, nameOfValue } from "./wording.ts";

/** Longer lists of entries are only counted. */
const MAX_NAMED_ENTRIES = 3;

export function labelPaxosMessage(message: LogMessage): MessageLabel {
  switch (message.type) {
    case "canvass":
      return { text: "pre-vote?", topic: "pre-vote", kind: "request" };
    case "canvass-reply":
      return message.granted
        ? { text: "pre-vote: yes", topic: "pre-vote", kind: "reply" }
        : { text: "pre-vote: no", topic: "pre-vote", kind: "refusal" };
    case "prepare":
      return {
        text: `prepare ${formatBallot(message.ballot)}`,
        topic: "election",
        kind: "request",
      };
    case "promise": {
      const entries = message.accepted.map(({ entry }) => entry);
      const text = entries.length > 0 ? `promise, with ${nameOfEntries(entries)}` : "promise";
      return { text, topic: "election", kind: "reply" };
    }
    case "nack":
      return { text: "ballot too low", topic: "election", kind: "refusal" };
    case "accept": {
      const { entries } = message;
      const text = entries.length > 0 ? `accept ${nameOfEntries([...entries])}` : "log check";
      return { text, topic: "entry", kind: "request" };
    }
    case "accepted":
      return { text: `accepted up to ${shownSlot(message.match)}`, topic: "entry", kind: "reply" };
    case "missing":
      return { text: "slots missing", topic: "entry", kind: "refusal" };
    case "chosen":
      return { text: "decided slots", topic: "entry", kind: "request" };
    case "heartbeat-reply":
      return { text: "heartbeat reply", topic: "heartbeat", kind: "reply" };
    default:
      return { text: message.type, topic: "heartbeat", kind: "request" };
  }
}

export function explainPaxosPromotion({ role, termLabel, log, committed }: NodeState): string {
  if (role === "candidate") {
    return `A majority would support {}, which started phase 1 by sending a prepare for ballot ${termLabel}.`;
  }
  const leads = `With promises from a majority, {} became the leader of ballot ${termLabel}.`;
  const adopted = log.slice(committed).map((cell) => nameOfValue(cell?.value));
  if (adopted.length === 0) return `${leads} No promise reported an undecided value.`;
  const slots = nameOfRange("slot", committed + 1, log.length);
  return `${leads} It had to propose ${listOf(adopted)} in ${slots}, which an earlier ballot may have decided.`;
}

/** Describes what the core did with a message. The outcome is read from its reply and its state. */
export function explainPaxosReceipt(receipt: Receipt<LogMessage>): Note {
  const { from, message, before, reply } = receipt;
  const byReceiver = (sentence: string): Note => ({ node: before.id, sentence });
  const bySender = (sentence: string): Note => ({ node: from, sentence });
  const to = before.id;
  if (reply?.type === "nack") {
    return byReceiver(
      `{} rejected ballot ${formatBallot(reply.ballot)}, having promised ballot ${before.termLabel}.`,
    );
  }
  switch (message.type) {
    case "canvass":
      return byReceiver(explainPreVote(receipt, message.round));
    case "canvass-reply":
      return bySender(`${to} received a ${message.granted ? "pre-vote" : "refusal"} from {}.`);
    case "prepare":
      return byReceiver(explainPrepare(receipt));
    case "promise": {
      const entries = message.accepted.map(({ entry }) => entry);
      const report = entries.length > 0 ? `, which reported ${nameOfEntries(entries)}` : "";
      return bySender(`${to} received a promise from {}${report}.`);
    }
    case "nack":
      return bySender(`${to} learned that {} had promised another ballot.`);
    case "accept":
      return byReceiver(explainAccept(receipt, message));
    case "accepted":
      return bySender(`${to} learned that {} accepted up to slot ${shownSlot(message.match)}.`);
    case "missing":
      return bySender(`${to} learned that {} needed earlier slots.`);
    case "chosen":
      return byReceiver(`{} received decided slots from ${from}.`);
    case "heartbeat-reply":
      return bySender(`${to} received a heartbeat reply from {}.`);
    default:
      return byReceiver(`{} received a heartbeat from ${from} and restarted the election timer.`);
  }
}

function explainPreVote({ from, before, reply }: Receipt<LogMessage>, round: number): string {
  if (reply?.type === "canvass-reply" && reply.granted) {
    return `{} granted ${from} a pre-vote, because no leader was in contact.`;
  }
  if (round <= before.term) {
    return `{} refused ${from} a pre-vote, having already promised ballot ${before.termLabel}.`;
  }
  return `{} refused ${from} a pre-vote, because ${explainLiveLeader(before)}.`;
}

function explainPrepare({ from, before, reply }: Receipt<LogMessage>): string {
  if (reply?.type !== "promise") {
    return `{} ignored ${from}’s prepare, because ${explainLiveLeader(before)}.`;
  }
  const entries = reply.accepted.map(({ entry }) => entry);
  const report =
    entries.length > 0 ? `having accepted ${nameOfEntries(entries)}` : "no undecided value";
  return `{} promised to reject ballots below ${formatBallot(reply.ballot)}, and reported ${report}.`;
}

function explainLiveLeader({ role }: NodeState): string {
  return role === "leader" ? "it is the leader itself" : "a leader was in contact recently";
}

function explainAccept(
  { from, before, reply }: Receipt<LogMessage>,
  { ballot, first, entries }: Extract<LogMessage, { readonly type: "accept" }>,
): string {
  if (entries.length === 0) return `{} told ${from} how far the log is complete.`;
  const slot = shownSlot(first);
  const slots = nameOfRange("slot", slot, slot + entries.length - 1);
  const replaced = [...entries].flatMap((entry, at) => {
    const cell = before.log[slot - 1 + at];
    return cell && cell.value !== valueOf(entry) ? [nameOfValue(cell.value)] : [];
  });
  const instead =
    replaced.length > 0 ? `, in place of ${listOf(replaced)} from a lower ballot` : "";
  const gap = reply?.type === "missing" ? " Earlier slots are still missing." : "";
  return `{} accepted ${nameOfEntries([...entries])} in ${slots} with ballot ${formatBallot(ballot)}${instead}.${gap}`;
}

function nameOfEntries(entries: readonly Entry[]): string {
  return entries.length > MAX_NAMED_ENTRIES
    ? `${entries.length} values`
    : listOf(entries.map((entry) => nameOfValue(valueOf(entry))));
}
