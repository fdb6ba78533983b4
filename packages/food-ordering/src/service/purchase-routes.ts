import { problem, respond } from "@quorate/cluster/app";
import { ID_SCHEMA, ORDER_REQUEST_SCHEMA, type OrderRequest } from "../orders.ts";
import { placementResponse } from "./order-routes.ts";
import type { Purchases, Supplies } from "./purchases.ts";
import type { RouteTable } from "./route-table.ts";

const PARAMS = { type: "object", properties: { id: ID_SCHEMA } };
const SUPPLIES_SCHEMA = {
  type: "object",
  minProperties: 1,
  maxProperties: 100,
  propertyNames: {
    pattern: "^(money|portions|couriers)/.{1,200}$",
    description: "a name that starts with money/, portions/ or couriers/",
  },
  additionalProperties: { type: "integer", minimum: 0, maximum: 1_000_000_000 },
};

export const PURCHASE_ROUTES: RouteTable<{ purchases: Purchases }> = {
  "PUT /purchases/:id": {
    schemas: { params: PARAMS, body: ORDER_REQUEST_SCHEMA },
    isRepeatable: true,
    handle: async ({ body, params }, { purchases }) => {
      const purchase = await purchases.buy(params["id"]!, body as OrderRequest);
      return purchase.kind === "not-enough"
        ? problem(409, purchase.reason)
        : placementResponse(purchase);
    },
  },
  "PUT /supplies": {
    schemas: { body: SUPPLIES_SCHEMA },
    handle: async ({ body }, { purchases }) => {
      const kind = await purchases.supply(body as Supplies);
      if (kind === "committed") return respond(200, body);
      if (kind === "rejected")
        return problem(503, "the supplies were not changed; retry the request");
      const detail =
        "the outcome is unknown: the stores did not respond in time; check with GET /supplies";
      return problem(504, detail, { outcome: "unknown" });
    },
  },
  "GET /supplies": {
    schemas: {},
    handle: async (_request, { purchases }) => respond(200, await purchases.supplies()),
  },
};
