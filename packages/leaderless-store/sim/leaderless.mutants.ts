import type { MutantsOfTarget } from "@quorate/sim";

const SOURCE = "packages/leaderless-store/src";

const mutants: MutantsOfTarget = {
  target: "leaderless",
  maxSeeds: 30,
  mutants: [
    {
      bug: "a node acknowledges a write before it is on its own disk",
      file: `${SOURCE}/request-handler.ts`,
      original: "const local = this.#stored.apply([change]);",
      planted: "const local = Promise.resolve(void this.#stored.apply([change]).catch(() => {}));",
    },
    {
      bug: "a peer acknowledges a write before it is on its disk",
      file: `${SOURCE}/request-handler.ts`,
      original: "await Promise.all(changes.map(",
      planted: "void Promise.allSettled(changes.map(",
    },
    {
      bug: "a key that is larger than a message is sent in one piece",
      file: `${SOURCE}/request-handler.ts`,
      original: "return encodedBytes(change) > this.#messageLimit(accepts) / 2;",
      planted: "return false;",
    },
    {
      bug: "a node that lost its disk counts for majority reads",
      file: `${SOURCE}/request-handler.ts`,
      original: "recovering: this.#stored.isRecovering || undefined,",
      planted: "",
    },
    {
      bug: "a node counts as caught up after a sync with one peer",
      file: `${SOURCE}/core/recovery.ts`,
      original: "return intact > nodes - majorityOf(nodes);",
      planted: "return intact > 0;",
    },
    {
      bug: "a full copy counts as complete after its first page",
      file: `${SOURCE}/core/full-copy.ts`,
      original: "this.#isComplete = isLast;",
      planted: "this.#isComplete = true;",
    },
    {
      bug: "compaction drops the log after the first page of the snapshot",
      file: `${SOURCE}/stored-replica.ts`,
      original: "if (isLast) break;",
      planted: "if (changes) break;",
    },
    {
      bug: "a listing ends after its first page",
      file: `${SOURCE}/list-keys.ts`,
      original: "return { keys, end };",
      planted: "return { keys, end: undefined };",
    },
    {
      bug: "a listing includes a key that only a stale node holds",
      file: `${SOURCE}/list-keys.ts`,
      original: "{ siblings: [], context: clock }",
      planted: "{ siblings: [], context: {} }",
    },
    {
      bug: "a node waits for a slow peer before it syncs with the next",
      file: `${SOURCE}/anti-entropy.ts`,
      original: "await pause(this.#clock, SYNC_TIMEOUT_MS, [], sync);",
      planted: "await sync;",
    },
    {
      bug: "a full copy waits for a slower one that is ahead",
      file: `${SOURCE}/anti-entropy.ts`,
      original: "currentMs) <= 2 * pageMs",
      planted: "currentMs) >= 0",
    },
    {
      bug: "a node serves the requests of another store",
      file: `${SOURCE}/request-handler.ts`,
      original: "isAccepted ? await",
      planted: "isAccepted || request ? await",
    },
    {
      bug: "a node forgets its cluster ID at a restart",
      file: `${SOURCE}/replay.ts`,
      original: "clusterId: reader.clusterId",
      planted: "clusterId: undefined",
    },
    {
      bug: "a read merges the responses of two stores",
      file: `${SOURCE}/core/read-quorum.ts`,
      original: "(other.clusterId ?? clusterId) === clusterId",
      planted: "other",
    },
    {
      bug: "a majority of empty nodes counts as a new store",
      file: `${SOURCE}/core/read-quorum.ts`,
      original: "ready >= copies ||",
      planted: "ready >= copies || responses.length - ready >= copies ||",
    },
    {
      bug: "a write needs only a majority of the client's list",
      file: `${SOURCE}/leaderless-client.ts`,
      original: "majorityOf(response.nodes ?? 1)",
      planted: "1",
    },
    {
      bug: "a read needs only a majority of the client's list",
      file: `${SOURCE}/core/read-quorum.ts`,
      original: "response.nodes ?? 0",
      planted: "0",
    },
  ],
};

export default mutants;
