import type { MutantsOfTarget } from "@quorate/sim";

const TOPICS = "packages/replication/src/replicate/topics";

const mutants: MutantsOfTarget = {
  target: "raft-topics",
  maxSeeds: 100,
  mutants: [
    {
      bug: "a node that lags moves a subscriber's cursor back",
      file: `${TOPICS}/topic-hub.ts`,
      original: ": Math.max(session.index, this.#parts.index());",
      planted: ": this.#parts.index();",
    },
    {
      bug: "a page of events ends within a batch",
      file: `${TOPICS}/topic-hub.ts`,
      original: " && event.index !== queue[count - 1]!.index",
      planted: "",
    },
    {
      bug: "a gap keeps the result of a query that began before it",
      file: `${TOPICS}/subscriptions.ts`,
      original: "subscription.gapIndex = Infinity;",
      planted: "subscription.gapIndex = Infinity;\n    if (subscription.run) return;",
    },
    {
      bug: "a topic counts as followed after its last subscription has ended",
      file: `${TOPICS}/topic-feed.ts`,
      original: "this.#followedAfter.delete(topic);",
      planted: "if (this.#subscriptions.size === 0) this.#followedAfter.clear();",
    },
    {
      bug: "a new session misses that the state was replaced",
      file: `${TOPICS}/topic-hub.ts`,
      original: "this.#history.reset(index);",
      planted: "this.#history.reset(this.#history.lastIndex);",
    },
  ],
};

export default mutants;
