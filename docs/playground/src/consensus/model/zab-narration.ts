import type { ZabMessage as Message } from "@quorate/zab/internal";
import { type MessageLabel, type NodeState, type Note, type Receipt, valueOf } from "./replica.ts";
import { nameOfRange, nameOfValue } from "./wording.ts";

export function labelZabMessage(message: Message): MessageLabel {
  switch (message.type) {
    case "notification":
      return message.votesForYou
        ? { text: "vote", topic: "election", kind: "reply" }
        : { text: `looking, up to ${message.last.index}`, topic: "election", kind: "request" };
    case "new-epoch":
      return { text: `epoch ${message.epoch}?`, topic: "election", kind: "request" };
    case "ack-epoch":
      return { text: `history ends at ${message.last.index}`, topic: "election", kind: "reply" };
    case "truncate":
      return { text: `truncate to ${message.to.index}`, topic: "entry", kind: "request" };
    case "new-leader":
      return { text: "new leader", topic: "entry", kind: "request" };
    case "proposal": {
      const [entry] = message.entries;
      const text = entry ? `propose ${nameOfValue(valueOf(entry))}` : "log check";
      return { text, topic: "entry", kind: "request" };
    }
    case "ack":
      return { text: `stored up to ${message.index}`, topic: "entry", kind: "reply" };
    case "commit":
      return { text: `commit ${message.upTo.index}`, topic: "heartbeat", kind: "request" };
    case "outdated":
      return { text: `epoch is ${message.epoch}`, topic: "heartbeat", kind: "refusal" };
    case "pong":
      return { text: "heartbeat reply", topic: "heartbeat", kind: "reply" };
    default:
      return { text: "heartbeat", topic: "heartbeat", kind: "request" };
  }
}

export function explainZabPromotion({ role, term }: NodeState): string {
  return role === "candidate"
    ? "{} knew of no live leader, and began to look for one."
    : `With the promises of a majority, {} became the leader of epoch ${term} and began to synchronize the followers.`;
}

/** Describes what the core did with a message. The outcome is read from its reply and its state. */
export function explainZabReceipt(receipt: Receipt<Message>): Note {
  const { from, message, before, after, reply } = receipt;
  const to = before.id;
  const bySender = (sentence: string): Note => ({ node: from, sentence });
  if (reply?.type === "outdated") {
    return bySender(`${to} rejected a message from {}, because epoch ${before.term} has started.`);
  }
  switch (message.type) {
    case "notification":
      if (after.term > before.term)
        return bySender(`With {}’s vote, ${to} had a majority, and proposed epoch ${after.term}.`);
      if (message.votesForYou) return bySender(`${to} received a vote from {}.`);
      return { node: to, sentence: explainNotification(receipt) };
    case "ack-epoch":
      return bySender(`${to} learned where the history of {} ended.`);
    case "ack":
      return bySender(`${to} learned that {} stored the history up to entry ${message.index}.`);
    case "outdated":
      return bySender(`${to} learned from {} that epoch ${message.epoch} has started.`);
    case "pong":
      return bySender(`${to} received a heartbeat reply from {}.`);
    default:
      return { node: to, sentence: explainRequest(receipt) };
  }
}

function explainNotification({ from, after, reply }: Receipt<Message>): string {
  if (reply?.type === "notification" && reply.votesForYou) {
    return `{} voted for ${from}, the best candidate so far.`;
  }
  return after.role === "candidate"
    ? "{} compared the histories of the nodes that were looking for a leader."
    : "{} ignored an election, because a leader was in contact recently.";
}

function explainRequest({ from, message, before, after, reply }: Receipt<Message>): string {
  const lengths = [before.log.length, after.log.length] as const;
  switch (message.type) {
    case "new-epoch":
      return reply?.type === "ack-epoch" && reply.isPromise
        ? `{} promised ${from} to reject epochs before ${message.epoch}.`
        : `{} did not promise epoch ${message.epoch} to ${from}, because of another leader.`;
    case "truncate":
      return lengths[1] < lengths[0]
        ? `{} dropped ${nameOfRange("entry", lengths[1] + 1, lengths[0])}, which ${from} does not have.`
        : "{} ignored a late truncation.";
    case "new-leader":
      return reply
        ? `{} had all of ${from}’s history, and made ${message.epoch} the current epoch.`
        : `{} did not have all of ${from}’s history yet.`;
    case "proposal":
      if (lengths[1] > lengths[0])
        return `{} stored ${nameOfValue(after.log.at(-1)?.value)} as entry ${lengths[1]}.`;
      return reply?.type === "ack"
        ? `{} confirmed the history up to entry ${reply.index}.`
        : `{} could not store ${from}’s proposal, because an earlier one was missing.`;
    case "commit":
      return `{} learned from ${from} how much is committed.`;
    default:
      return `{} received a heartbeat from ${from} and restarted the election timer.`;
  }
}
