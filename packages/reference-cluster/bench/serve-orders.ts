import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import type { Order, OrderRequest } from "@quorate/food-ordering";

/** Serves `POST /orders` until the parent process disconnects, and sends it the port. */
export function serveOrders(place: (request: OrderRequest) => Promise<Order>): void {
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const order = await place(JSON.parse(Buffer.concat(chunks).toString()) as OrderRequest);
    const body = JSON.stringify(order);
    const length = Buffer.byteLength(body);
    response.writeHead(201, { "content-type": "application/json", "content-length": length });
    response.end(body);
  };
  const server = createServer((request, response) => void answer(request, response));
  server.listen(0, "127.0.0.1", () => process.send!((server.address() as AddressInfo).port));
  process.once("disconnect", () => process.exit());
}
