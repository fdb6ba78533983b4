/** Connects a `TopicFeed` to the node that it runs on. */
import { type Clock, pause } from "@quorate/runtime";
import { describeValue } from "@quorate/runtime/options/internal";
import type { ReplicatedLog } from "../../replicated-log.ts";
import { ReplicationError } from "../../replication-error.ts";
import type { Program } from "../definition/definition.ts";
import { ATTEMPT_MS } from "../protocol/client-protocol.ts";
import type { Readiness } from "../readiness/readiness.ts";
import { outcomeOf, type Reads } from "../readiness/reads.ts";
import type { Replica } from "../replica/replica.ts";
import { runQuery } from "../state/run-action.ts";
import { deepCopy } from "../state/value-copier.ts";
import type { TopicSource } from "../topics/topic-feed.ts";
import type { TopicHub } from "../topics/topic-hub.ts";

interface Parts {
  readonly program: Program;
  readonly log: ReplicatedLog<Replica>;
  readonly hub: TopicHub;
  readonly readiness: Readiness;
  readonly reads: Reads;
  readonly clock: Clock;
  /** Called if the node has stopped, and must end all subscriptions. */
  readonly onStopped: () => void;
}

/** The name of this node's own feed in the hub. No client has this name. */
const OWN_FEED = "";
const RETRY_MS = 100;

export function localSource(parts: Parts): TopicSource {
  const { program, log, hub, readiness, reads, clock } = parts;
  const replica = log.machine;
  const canServe = (): boolean => readiness.isReadable && log.status().leader !== undefined;
  const wait = async (): Promise<void> => {
    if (!readiness.isStopped) await pause(clock, RETRY_MS);
    if (readiness.isStopped) parts.onStopped();
  };
  return {
    retries: () => wait,
    problem: () => (readiness.isStopped ? undefined : readiness.describe()),
    async send(request) {
      if (request.kind === "wake") {
        hub.wake(OWN_FEED);
        return { kind: "no-session" };
      }
      await readiness.until(canServe, clock.now() + ATTEMPT_MS);
      const take = canServe() && (await hub.wait(OWN_FEED, request, log.status().clusterId));
      const reply = take && readiness.isReadable && take();
      if (reply) return reply;
      const problem = { code: "unavailable", message: readiness.describe() } as const;
      return { kind: "retry", problem, mayBeApplied: false };
    },
    async query([name, args], signal) {
      const query = program.queries.get(name);
      if (!query)
        throw new ReplicationError(
          "unavailable",
          `the definition has no query ${describeValue(name)}`,
        );
      const run = (view: object): unknown => query(view, ...deepCopy(args));
      const read = () => ({
        index: replica.index,
        ...outcomeOf(() => runQuery(replica.state, run)),
      });
      for (; !signal.aborted; await wait()) {
        const outcome = await reads.latest(read, { signal }).catch(() => undefined);
        if (outcome && "error" in outcome) throw outcome.error;
        if (outcome) return outcome;
      }
      return undefined;
    },
  };
}
