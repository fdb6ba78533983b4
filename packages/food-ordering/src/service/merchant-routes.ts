import { createHash } from "node:crypto";
import { problem, respond } from "@quorate/cluster/app";
import { ID_SCHEMA, ITEM_PROPERTIES, ORDER_PROPERTIES } from "../orders.ts";
import type { MerchantCache } from "./merchant-cache.ts";
import type { Merchant, MerchantRequest, Merchants } from "./merchants.ts";
import type { RouteTable } from "./route-table.ts";

/** The response header that reports whether the cache supplied a merchant. */
export const CACHE_STATUS_HEADER = "quorate-cache";
export const CACHE_HIT = "hit";

const PARAMS = { type: "object", properties: { id: ID_SCHEMA } };
/** Pages are small because menus can be long. */
const MAX_LIMIT = 100;
const LIMIT = {
  type: "string",
  pattern: "^([1-9][0-9]?|100)$",
  description: "an integer from 1 to 100",
};
const PAGE_QUERY = { type: "object", properties: { limit: LIMIT, from: ID_SCHEMA } };
const READ_QUERY = {
  type: "object",
  properties: { consistency: { enum: ["linearizable", "bounded"] } },
};
const { dish, priceCents } = ITEM_PROPERTIES;
const DISH_SCHEMA = {
  type: "object",
  additionalProperties: false,
  properties: { dish, priceCents },
  required: ["dish", "priceCents"],
};
const MERCHANT_SCHEMA = {
  type: "object",
  additionalProperties: false,
  required: ["name", "district", "menu"],
  properties: {
    name: dish,
    district: ORDER_PROPERTIES.district,
    menu: { type: "array", maxItems: 200, items: DISH_SCHEMA },
  },
};

/** Single merchants are read through the cache. */
export const MERCHANT_ROUTES: RouteTable<{ merchants: Merchants; cache: MerchantCache }> = {
  "GET /merchants": {
    schemas: { query: PAGE_QUERY },
    handle: async ({ query: { limit = MAX_LIMIT, from } }, { merchants }) =>
      respond(200, await merchants.list(Number(limit), from)),
  },
  "GET /merchants/:id": {
    schemas: { params: PARAMS, query: READ_QUERY },
    handle: async ({ params: { id }, query }, { cache }) => {
      const consistency = query["consistency"] === "bounded" ? "bounded" : "linearizable";
      const { merchant, isHit } = await cache.find(id!, consistency);
      const response = merchant
        ? respond(200, merchant, { etag: `W/${tagOf(merchant)}` })
        : problem(404, `merchant ${id} not found`);
      const headers = { ...response.headers, [CACHE_STATUS_HEADER]: isHit ? CACHE_HIT : "miss" };
      return { ...response, headers };
    },
  },
  "PUT /merchants/:id": {
    schemas: { params: PARAMS, body: MERCHANT_SCHEMA },
    handle: async ({ params: { id }, headers, body }, { merchants }) => {
      const { "if-match": match, "if-none-match": noneMatch } = headers;
      const request = body as MerchantRequest;
      const isExpected = (stored: Merchant | undefined): boolean =>
        (match === undefined || matches(match, stored)) && !matches(noneMatch ?? "", stored);
      const outcome = await ((match ?? noneMatch) === undefined
        ? merchants.put(id!, request)
        : merchants.putIf(id!, request, isExpected));
      if (outcome && outcome.kind !== "committed") {
        const { kind, reason } = outcome;
        if (kind === "rejected") return problem(503, `the merchant was not saved: ${reason}`);
        const detail = `the outcome is unknown (${reason}): the merchant may still be saved`;
        return problem(504, detail, { outcome: kind });
      }
      if (!outcome || ("succeeded" in outcome.result && !outcome.result.succeeded)) {
        return problem(412, `merchant ${id} does not meet the precondition; read it again`);
      }
      return respond(200, { id, ...request });
    },
  },
};

/** The tag is sent as a weak one only because it also stands for the compressed body. */
function tagOf(merchant: Merchant): string {
  return `"${createHash("sha1").update(JSON.stringify(merchant)).digest("base64url")}"`;
}

function matches(tags: string, stored: Merchant | undefined): boolean {
  return stored !== undefined && (tags === "*" || tags.includes(tagOf(stored)));
}
