/** The routes of the `jobs dead` commands. They need the admin role, because jobs are stored data. */
import type { DeadLetterResult, RetryOptions } from "@quorate/message-queue";
import {
  type LetterFilter,
  requireKnownNames,
  type ShownLetter,
  shownLetter,
} from "@quorate/message-queue/internal";
import { CleanupStack } from "@quorate/runtime/internal";
import type { FastifyInstance } from "fastify";
import { ChangeRejected, ClusterError } from "../../cluster-error.ts";
import { sendProblem } from "../http/answers.ts";
import { DEAD_JOBS_PATH } from "../http/service-protocol.ts";
import { needs } from "./route-roles.ts";
import { partsOf } from "../part-status.ts";
import type { ConnectedNodes } from "../../nodes/connected-nodes.ts";
import { QUEUE } from "../../nodes/part-list.ts";
import { openQueue } from "../../nodes/open-queue.ts";

/** The response of `GET /_cluster/jobs/dead`. */
export interface LetterList {
  readonly letters: readonly ShownLetter[];
  /** Whether further letters exceed the limit of the list's length or size. */
  readonly hasMore: boolean;
  /** The dead-letter topics that were searched. */
  readonly searched: readonly string[];
}

type Scope = LetterFilter & { readonly topic: string };

const DEFAULT_LETTERS = 100;
const MAX_LETTERS = 10_000;
/** A list ends with the letter that takes its JSON beyond this length. */
const MAX_LIST_CHARACTERS = 16 * 2 ** 20;
/** The HTTP status for each code of a `QueueError` that the request itself has caused. */
const STATUSES: Readonly<Record<string, number>> = {
  "invalid-option": 400,
  "invalid-name": 400,
  "unknown-topic": 404,
  "unknown-group": 404,
};
const NAME = { type: "string", minLength: 1 };
const scopeWith = (properties: object, ...required: string[]): object => ({
  type: "object",
  required: ["topic", ...required],
  additionalProperties: false,
  properties: { topic: NAME, group: NAME, deadLetters: NAME, ...properties },
});
const querystring = scopeWith({
  limit: { type: "string", pattern: "^[1-9]\\d*$", description: "a positive integer" },
});
/** The queue validates `ids`. */
const BODIES = {
  retry: scopeWith({ ids: {}, toGroup: NAME }, "ids"),
  discard: scopeWith({ ids: {} }, "ids"),
};

/** The routes always have the admin prefix, so that they cannot collide with those of a service. */
export function jobRoutes(
  gateway: FastifyInstance,
  nodes: Pick<ConnectedNodes, "known" | "status">,
): void {
  const cleanup = new CleanupStack();
  // The first request opens the queue's client, and later ones share it.
  let opened: ReturnType<typeof openQueue> | undefined;
  gateway.addHook("onClose", () => cleanup.run());

  /**
   * Returns one source for each dead-letter topic to search. That is `deadLetters` if it is given.
   * Otherwise it is `TOPIC.dead`, and every topic in which the queue has counted letters of
   * `topic`.
   */
  const open = async ({ topic, group, deadLetters }: Scope) => {
    const parts = partsOf((await nodes.status()).nodes);
    const part = parts.find(({ name }) => name === QUEUE);
    if (!part && parts.length > 0)
      throw new ClusterError(
        "invalid-option",
        "this cluster has no queue, and so no jobs; declare it with `queue: true`",
      );
    if (part && !part.backlog && !deadLetters) {
      const problem = "the queue has no leader, or has not counted its dead letters yet";
      throw new ChangeRejected(`${problem}; try again, or name their topic with --dead-letters`);
    }
    const counted = part?.backlog?.find((row) => row.topic === topic)?.deadLetterTopics ?? [];
    // Detects a request that names a dead-letter topic instead of the topic of the jobs.
    const origin = part?.backlog?.find((row) => row.deadLetterTopics?.includes(topic))?.topic;
    if (origin && !deadLetters && !part?.backlog?.some((row) => row.topic === topic))
      throw new ClusterError(
        "invalid-option",
        `${topic} holds dead letters; name the topic of their jobs, such as ${origin}`,
      );
    const searched = deadLetters ? [deadLetters] : [...new Set([`${topic}.dead`, ...counted])];
    const { queue } = await (opened ??= openQueue(nodes.known, cleanup));
    const jobs = queue.topic(topic, (await import("@quorate/message-queue")).bytes());
    const sources = searched.map((name) =>
      jobs.deadLetters({ topic: name, ...(group && { group }) }),
    );
    return { queue, searched, sources };
  };

  void gateway.register(async (routes) => {
    routes.setErrorHandler((error: Error & { readonly code?: string }, _request, reply) => {
      if (error instanceof ChangeRejected) return sendProblem(reply, 503, error.message);
      const status = error.name === "QueueError" && STATUSES[error.code!];
      if (!status) throw error;
      return sendProblem(reply, status, error.message);
    });
    routes.get<{ Querystring: Scope & { readonly limit?: string } }>(
      DEAD_JOBS_PATH,
      needs("admin", { schema: { querystring } }),
      async ({ query }, reply): Promise<LetterList> => {
        const limit = Number(query.limit ?? DEFAULT_LETTERS);
        if (limit > MAX_LETTERS)
          throw new ClusterError(
            "invalid-option",
            `limit must be ${MAX_LETTERS} or less, not ${limit}`,
          );
        void reply.header("cache-control", "no-store");
        const { queue, searched, sources } = await open(query);
        const letters: ShownLetter[] = [];
        let characters = 0;
        for (const source of sources) {
          for await (const letter of source.list()) {
            if (letters.length === limit || characters > MAX_LIST_CHARACTERS)
              return { letters, hasMore: true, searched };
            letters.push(shownLetter(letter));
            characters += JSON.stringify(letters.at(-1)).length;
          }
        }
        if (letters.length === 0) await requireKnownNames(queue, query);
        return { letters, hasMore: false, searched };
      },
    );
    for (const action of ["retry", "discard"] as const) {
      routes.post<{ Body: Scope & RetryOptions & { readonly ids: string | readonly string[] } }>(
        `${DEAD_JOBS_PATH}/${action}`,
        needs("admin", { schema: { body: BODIES[action] } }),
        async ({ body: { ids, toGroup, ...scope } }): Promise<DeadLetterResult> => {
          const { queue, sources } = await open(scope);
          let resolved = 0;
          let skipped: readonly string[] | undefined;
          for (const source of sources) {
            // Each source gets only the IDs that the earlier ones have skipped.
            const result = await source[action](ids === "all" ? ids : (skipped ?? ids), {
              toGroup,
            });
            resolved += result.resolved;
            skipped = result.skipped;
          }
          if (resolved === 0) await requireKnownNames(queue, scope);
          return { resolved, skipped: skipped ?? [] };
        },
      );
    }
  });
}
