import { createLocks } from "@quorate/distributed-lock";
import { createQuorateStore } from "@quorate/distributed-lock/quorate";
import type { KvClient } from "@quorate/kv";
import type { FastifyInstance, RouteShorthandOptions } from "fastify";
import { ChangeRejected } from "../../cluster-error.ts";
import { placeOf } from "../../nodes/machines/cluster-file.ts";
import { type BackgroundStatus, unavailableServices } from "../core/availability.ts";
import type { EventLog } from "../event-log.ts";
import type { HealthWatch } from "../health-watch.ts";
import { sendProblem } from "../http/answers.ts";
import { isDraining } from "../http/connections.ts";
import type { ConnectedNodes } from "../../nodes/connected-nodes.ts";
import type { MemberChanges } from "../../nodes/member-changes.ts";
import type { WantedChange } from "../../nodes/plan-change.ts";
import type { WatchedConfig } from "../../nodes/shared-config.ts";
import { partsOf } from "../part-status.ts";
import { needs } from "./route-roles.ts";
import type { AdministeredStatus } from "./status.ts";

/** The operations on nodes that the admin routes call. */
export interface ChangedNodes extends Pick<ConnectedNodes, "change" | "rotateKeys"> {
  readonly config: Pick<ConnectedNodes["config"], "get" | "set">;
  readonly members: Pick<MemberChanges, "repair" | "stop">;
}

interface OneNode {
  readonly Params: { readonly id: string };
}
interface Joining {
  /** Required for a cluster on several machines. */
  readonly Body: { readonly id: string; readonly address: string } | undefined;
}
interface Setting {
  readonly Body: { readonly name: string; readonly value: string };
}

const STRING = { type: "string" };
/** Options for a route that makes one change, so a rejection proves that nothing changed. */
export const SINGLE_CHANGE: Pick<RouteShorthandOptions, "errorHandler"> = {
  errorHandler(error, _request, reply) {
    if (!(error instanceof ChangeRejected)) throw error;
    void sendProblem(reply, 503, error.message);
  },
};
const JOINING = {
  ...SINGLE_CHANGE,
  schema: {
    body: {
      type: ["object", "null"],
      required: ["id", "address"],
      additionalProperties: false,
      properties: {
        id: {
          type: "string",
          pattern: "^[a-z][a-z0-9-]{0,30}$",
          description: "up to 31 lower-case letters, digits or hyphens, starting with a letter",
        },
        address: { type: "string", pattern: "^.+:[1-9]\\d{0,4}$", description: "HOST:PORT" },
      },
    },
  },
};
const SETTING = {
  schema: {
    body: {
      type: "object",
      required: ["name", "value"],
      additionalProperties: false,
      properties: { name: STRING, value: STRING },
    },
  },
};
const EVENTS = {
  schema: {
    querystring: {
      type: "object",
      additionalProperties: false,
      properties: { after: { type: "string", pattern: "^\\d{1,15}$", description: "an event id" } },
    },
  },
};

/**
 * Adds the routes that change settings, members and keys. They respond 400 to an invalid request,
 * 503 if a change was rejected before it started, and 504 if its outcome is unknown.
 */
export function changeRoutes(
  gateway: FastifyInstance,
  nodes: ChangedNodes,
  watched: Pick<WatchedConfig, "take">,
): void {
  const { config, members } = nodes;
  gateway.get("/config", needs("read"), () => config.get());
  gateway.patch<Setting>("/config", needs("admin", SETTING), async ({ body: { name, value } }) => {
    const changed = await config.set(name, value);
    watched.take(changed);
    return changed;
  });
  gateway.post<Joining>("/nodes", needs("admin", JOINING), ({ body }) =>
    nodes.change({ joins: true, ...newNode(body) }),
  );
  gateway.post<OneNode>("/nodes/:id/remove", needs("admin", SINGLE_CHANGE), ({ params: { id } }) =>
    nodes.change({ joins: false, leaves: id }),
  );
  gateway.post<OneNode & Joining>(
    "/nodes/:id/replace",
    needs("admin", JOINING),
    ({ params: { id }, body }) => nodes.change({ joins: true, leaves: id, ...newNode(body) }),
  );
  gateway.post<OneNode>("/nodes/:id/repair", needs("admin", SINGLE_CHANGE), ({ params: { id } }) =>
    members.repair(id),
  );
  gateway.post("/keys/rotate", needs("admin"), () => nodes.rotateKeys());
}

function newNode(body: Joining["Body"]): Pick<WantedChange, "newNode"> {
  return body ? { newNode: { id: body.id, address: placeOf(body.address) } } : {};
}

/** The sources of the read-only routes. */
export interface StatusSources {
  readonly status: () => Promise<AdministeredStatus>;
  readonly backgroundProcesses: () => readonly BackgroundStatus[];
  /** Whether `/healthz` requires a healthy service. */
  readonly needsServices: boolean;
  readonly locks: () => Promise<readonly LockStatus[]>;
  readonly alerts: Pick<HealthWatch, "firing">;
  readonly events: Pick<EventLog, "after">;
}

/**
 * Adds `GET /status`, `/healthz`, `/locks`, `/alerts` and `/events?after=ID`. `/healthz` responds
 * 503 while a shard has no leader or no service is healthy.
 *
 * If only some services are unavailable, it responds 200 with the status `degraded`. All gateways
 * see the same outage, so after a 503 a load balancer in front of them would cut off the other
 * services too.
 */
export function statusRoutes(
  gateway: FastifyInstance,
  { status, backgroundProcesses, needsServices, locks, alerts, events }: StatusSources,
): void {
  gateway.get("/status", needs("read"), async () => {
    const current = await status();
    const parts = partsOf(current.nodes);
    return {
      backgroundProcesses: backgroundProcesses(),
      unavailableServices: unavailableOf(current),
      ...(parts.length > 0 && { parts }),
      ...current,
    };
  });
  gateway.get("/healthz", needs("none"), async (_request, reply) => {
    if (isDraining(gateway.server)) return sendProblem(reply, 503, "the gateway is stopping");
    const current = await status();
    const { leader, shards, services } = current;
    if (needsServices && services.every(({ state }) => state !== "healthy")) {
      return sendProblem(reply, 503, "no service is healthy");
    }
    if (leader !== undefined) {
      const unavailable = unavailableOf(current);
      if (unavailable.length === 0) return { status: "ok", leader };
      return { status: "degraded", leader, unavailableServices: unavailable };
    }
    const without = shards.filter((shard) => shard.leader === undefined).map(({ name }) => name);
    return sendProblem(reply, 503, `no leader for ${without.join(", ")}`);
  });
  gateway.get("/locks", needs("read"), async (_request, reply) => {
    try {
      return { locks: await locks() };
    } catch (error) {
      return sendProblem(reply, 503, `the locks cannot be read: ${(error as Error).message}`);
    }
  });
  gateway.get("/alerts", needs("read"), () => ({ alerts: alerts.firing }));
  gateway.get<{ Querystring: { readonly after?: string } }>(
    "/events",
    needs("read", EVENTS),
    ({ query: { after = "0" } }) => ({ events: events.after(Number(after)) }),
  );
}

/** An application's own status may have no services. */
function unavailableOf({ services = [] }: Partial<AdministeredStatus>): string[] {
  return unavailableServices(services);
}

/** The current holders and waiters of a lock. */
export interface LockStatus {
  readonly name: string;
  readonly holders: readonly {
    /** The metadata that the holder supplied. */
    readonly holder: string;
    /** The fencing token, in decimal. */
    readonly token: string;
  }[];
  readonly waiting: number;
}

/**
 * Returns a function that lists a store's locks by name. It rejects with a `LockError` or
 * `StoreError` if the store is unreachable.
 */
export function lockList(coordination: KvClient): () => Promise<readonly LockStatus[]> {
  const store = createQuorateStore(coordination);
  const locks = createLocks(store);
  return async () => {
    const names = await store.queues();
    return Promise.all(
      names.map(async (name) => {
        const contenders = await locks.mutex(name).list();
        const holders = contenders.filter(({ holds }) => holds);
        return {
          name,
          holders: holders.map(({ metadata, token }) => ({
            holder: metadata,
            token: String(token),
          })),
          waiting: contenders.length - holders.length,
        };
      }),
    );
  };
}
