import type { FastifyInstance } from "fastify";
import { CACHE_HIT, CACHE_STATUS_HEADER } from "../service/merchant-routes.ts";

/** The reads of single merchants that one gateway has forwarded since it started. */
export interface CacheStatistics {
  readonly hits: number;
  readonly misses: number;
}

/** Counts hits and misses from the services' response headers, so the services need no polling. */
export class CacheCounter {
  #hits = 0;
  #misses = 0;

  get statistics(): CacheStatistics {
    return { hits: this.#hits, misses: this.#misses };
  }

  /** Counts the responses of the routes in `scope`. */
  observe(scope: FastifyInstance): void {
    scope.addHook("onSend", (_request, reply, payload, done) => {
      const status = reply.getHeader(CACHE_STATUS_HEADER);
      if (status === CACHE_HIT) this.#hits++;
      else if (status !== undefined) this.#misses++;
      done(null, payload);
    });
  }
}
