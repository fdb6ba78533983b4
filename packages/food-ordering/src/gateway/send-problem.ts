import { problem } from "@quorate/cluster/app";
import type { FastifyReply } from "fastify";

/** Sends a problem document from a route or a hook of the gateway. */
export function sendProblem(reply: FastifyReply, status: number, detail: string): FastifyReply {
  const { headers, body } = problem(status, detail);
  return reply.code(status).headers(headers).send(body);
}
