import { fetchAsAdmin } from "@quorate/test-kit/operator";
import { expect } from "vitest";
import type { ClusterStatus } from "../src/index.ts";
import { firstOrders } from "@quorate/food-ordering/load/internal";
import type { Order } from "@quorate/food-ordering";

export const ORDER: object = { ...firstOrders("cluster", 1)[0], district: "Altona" };

export async function post(url: string): Promise<Response> {
  const headers = { "content-type": "application/json" };
  return fetch(`${url}/orders`, { method: "POST", headers, body: JSON.stringify(ORDER) });
}

/** Places an order, and asserts that it succeeded. */
export async function place(url: string): Promise<Order> {
  const answer = await post(url);
  expect(answer.status).toBe(201);
  return (await answer.json()) as Order;
}

/** Places an order under the caller's ID. With `delivery`, it needs a courier. */
export async function putOrder(url: string, id: string, delivery?: true): Promise<Response> {
  const headers = { "content-type": "application/json" };
  const body = JSON.stringify({ ...ORDER, ...(delivery && { delivery }) });
  return fetch(`${url}/orders/${id}`, { method: "PUT", headers, body });
}

export async function statusOf(url: string): Promise<ClusterStatus> {
  return (await (await fetchAsAdmin(`${url}/status`)).json()) as ClusterStatus;
}

/** Returns the number of stored orders, which includes all acknowledged ones. */
export function ordersIn({ shards }: ClusterStatus): number {
  return shards.reduce((total, { orders }) => total + orders, 0);
}
