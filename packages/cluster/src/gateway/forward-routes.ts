import type { FastifyInstance } from "fastify";
import { type ApiAnswer, problem, sendAnswer } from "./http/answers.ts";
import { type ApiRequest, apiRequest } from "./http/api.ts";
import type { BalancedServices } from "./services.ts";

/** What is special about the requests of a program. */
export interface ForwardOptions {
  /** Changes a POST that must not be sent twice: it may draw the id of what is new. */
  readonly prepare?: (request: ApiRequest) => ApiRequest;
  /** Answers a write of which nobody knows whether it was made, and why. @default 504 */
  readonly unknown?: (route: string, reason: string, request: ApiRequest) => ApiAnswer;
}

/** With it a POST may be sent twice. All other headers of a client stay here. */
const IDEMPOTENCY_KEY = "idempotency-key";
/** Which service gave the answer. */
const SERVED_BY = "quorate-served-by";

/**
 * Routes of a gateway that services answer, for `gateway.register`. Bodies are sent on as they are. What may be sent
 * twice is retried elsewhere: a read, a PUT, and a POST with an idempotency key; any other POST only if no service got it.
 *
 * @param routes such as `GET /orders/:id`
 */
export function forwardRoutes(
  services: Pick<BalancedServices, "forward">,
  routes: readonly string[],
  { prepare = (request) => request, unknown = notKnown }: ForwardOptions = {},
): (gateway: FastifyInstance) => Promise<void> {
  return async (gateway) => {
    gateway.removeAllContentTypeParsers();
    // Not parsed here: the service does that.
    gateway.addContentTypeParser("application/json", { parseAs: "buffer" }, (_, body, done) =>
      done(null, body),
    );
    for (const route of routes) {
      const [method = "", url = ""] = route.split(" ");
      gateway.route({
        ...{ method, url },
        handler: async (request, reply) => {
          const asked = apiRequest(request, [IDEMPOTENCY_KEY]);
          const isIdempotent = method !== "POST" || asked.headers[IDEMPOTENCY_KEY] !== undefined;
          const sent = isIdempotent ? asked : prepare(asked);
          const outcome = await services.forward(route, sent, isIdempotent);
          if (outcome.kind === "answered") {
            void reply.header(SERVED_BY, outcome.service);
            return sendAnswer(reply, outcome.answer);
          }
          const { kind, reason } = outcome;
          if (method === "GET") {
            return sendAnswer(reply, problem(503, `no service answered: ${reason}`));
          }
          if (kind === "unknown") return sendAnswer(reply, unknown(route, reason, sent));
          const detail = `nothing was written and will not be: ${reason}`;
          return sendAnswer(reply, problem(503, detail));
        },
      });
    }
  };
}

function notKnown(_route: string, reason: string): ApiAnswer {
  const detail = `the outcome is unknown (${reason}): it may have been done, or be done a little later`;
  return problem(504, detail, { outcome: "unknown" });
}
