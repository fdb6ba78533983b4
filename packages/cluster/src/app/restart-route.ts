import type { KvClient } from "@quorate/kv";
import type { FastifyInstance } from "fastify";
import { needs } from "../gateway/administration/route-roles.ts";
import { SINGLE_CHANGE } from "../gateway/administration/routes.ts";
import { ADMIN_PATH } from "../gateway/http/service-protocol.ts";
import { restartInTurn, type RestartTarget } from "./rolling-restart.ts";

interface RestartRequest {
  readonly Params: { readonly name: string };
  readonly Body: { readonly waitSeconds?: number; readonly allowDowntime?: boolean } | undefined;
}

/** Long enough for the watchdog to end a frozen instance, and for its successor to start. */
const DEFAULT_WAIT_SECONDS = 60;
const BODY = {
  type: ["object", "null"],
  additionalProperties: false,
  properties: { waitSeconds: { type: "integer", minimum: 1 }, allowDowntime: { type: "boolean" } },
};

/**
 * Adds `POST /_cluster/processes/:name/restart`. It always has the prefix, so that it cannot
 * collide with a route of a service. Returns a function that ends the restarts in progress.
 */
export function restartRoute(
  gateway: FastifyInstance,
  coordination: KvClient,
  targetOf: (name: string) => RestartTarget,
): () => Promise<unknown> {
  const stopping = new AbortController();
  const running = new Set<Promise<unknown>>();
  gateway.post<RestartRequest>(
    `${ADMIN_PATH}/processes/:name/restart`,
    needs("admin", { ...SINGLE_CHANGE, schema: { body: BODY } }),
    async ({ params: { name }, body }) => {
      const { waitSeconds = DEFAULT_WAIT_SECONDS, allowDowntime = false } = body ?? {};
      const warnings: string[] = [];
      const warn = (message: string): void => void warnings.push(message);
      const options = { waitMs: waitSeconds * 1_000, allowDowntime, signal: stopping.signal, warn };
      const restart = restartInTurn(coordination, targetOf(name), options);
      running.add(restart);
      const restarted = await restart.finally(() => running.delete(restart));
      return { restarted, ...(warnings.length > 0 && { warnings }) };
    },
  );
  return () => {
    stopping.abort();
    return Promise.allSettled(running);
  };
}
