/** Connects a `TopicFeed` to the nodes of a client. */
import { ReplicationError } from "../../replication-error.ts";
import { type SentResult, unwrap } from "../entries/sent-results.ts";
import { encode, type Reply } from "../protocol/client-protocol.ts";
import { decodeValue } from "../state/state-codec.ts";
import type { TopicSource } from "../topics/topic-feed.ts";
import type { NodeLink } from "./node-link.ts";

/**
 * Returns a function that turns a reply into a rejection once every node has refused one request
 * permanently. `NodeLink` does this too, but clears its record whenever any other request succeeds.
 * A subscription has no timeout, so on a busy client it would retry forever.
 */
function countingRefusals(link: NodeLink): (reply: Reply, node: string) => Reply {
  const refusing = new Set<string>();
  return (reply, node) => {
    if (reply.kind !== "retry") refusing.clear();
    else if (!reply.isPermanent) refusing.delete(node);
    else if (refusing.add(node).size >= link.nodeCount) {
      refusing.clear();
      return { kind: "rejected", problem: reply.problem };
    }
    return reply;
  };
}

export function remoteSource(link: NodeLink): TopicSource {
  const judge = countingRefusals(link);
  return {
    async send(request) {
      const [reply, node] = await link.sendForEvents(encode(request));
      return request.kind === "wake" ? reply : judge(reply, node);
    },
    retries: () => link.retries(),
    problem: (failures) => (failures >= link.nodeCount ? link.problem.message : undefined),
    async query([name, args], signal) {
      const requests = new AbortController();
      signal.addEventListener("abort", () => requests.abort(), { once: true });
      const judgeQuery = countingRefusals(link);
      let final: Reply | undefined;
      const request = encode({ kind: "indexed-query", query: name, args });
      await link.query(request, requests.signal, (given, _isOtherOpen, node) => {
        const reply = judgeQuery(given, node);
        if (reply.kind === "retry" || requests.signal.aborted) return;
        final = reply;
        requests.abort();
      });
      if (final?.kind === "rejected")
        throw new ReplicationError(final.problem.code, final.problem.message);
      if (final?.kind !== "results") return undefined;
      const sent = decodeValue(final.results[0]!) as SentResult;
      return { index: final.index!, result: unwrap(sent, { kind: "query", name }) };
    },
  };
}
