// The HTTP routes. A handler finds the stores, the locks and the nodes in `c.env`.
import { zValidator } from "@hono/zod-validator";
import { Hono } from "hono";
import { errorResponse, type ProcessContext } from "quorate/cluster/app";
import { z } from "zod";
import { book, cancel } from "./bookings.ts";
import { downloadReport } from "./download.ts";
import { shardOf } from "./routing.ts";
import type { Store } from "./stores.ts";

const OUTAGE = { unavailable: 503, unknown: 504 } as const;
const BOOK_STATUS = { booked: 200, taken: 409, "already-cancelled": 410, ...OUTAGE } as const;
const CANCEL_STATUS = { cancelled: 200, "not-booked": 404, ...OUTAGE } as const;
const Name = z.string().regex(/^[\w-]{1,64}$/);
const Booking = z.object({ hotel: Name, room: Name, guest: Name, id: Name.optional() });

export const api = new Hono<{ Bindings: ProcessContext<Store> }>();
api.onError((error, c) => errorResponse(error, c.req.raw)); // An outage gives 503 or 504.

api.put("/book/:hotel/:room/:guest/:id?", zValidator("param", Booking), async (c) => {
  const booking = c.req.valid("param");
  const result = await book(c.env.stores[shardOf(booking.hotel)], booking);
  return c.json({ result }, BOOK_STATUS[result]);
});

api.delete("/book/:hotel/:room/:guest/:id?", zValidator("param", Booking), async (c) => {
  const booking = c.req.valid("param");
  const result = await cancel(c.env.stores[shardOf(booking.hotel)], booking);
  return c.json({ result }, CANCEL_STATUS[result]);
});

// A read includes every acknowledged write. Without a majority, it fails with 503.
api.get("/taken/:hotel", zValidator("param", Booking.pick({ hotel: true })), async (c) => {
  const { hotel } = c.req.valid("param");
  const bookings = await c.env.stores[shardOf(hotel)].getStrings(`booking/${hotel}/`);
  return c.json(Array.from(bookings.values(), (booking) => JSON.parse(booking).room));
});

api.get("/counts", async (c) => {
  const counts = await c.env.stores.stats.getStrings("counts/hotel/");
  return c.json(Array.from(counts.values(), (count) => JSON.parse(count)));
});

api.get("/report", async (c) => {
  const report = await downloadReport(c.env, c.req.raw.signal);
  if (!report) return c.json({ result: "unavailable" }, 503);
  return c.body(report, 200, { "content-type": "text/plain" });
});
