import { zValidator } from "@hono/zod-validator";
import { Hono } from "hono";
import { committed, defineCluster, errorResponse, modRevision, put } from "@quorate/cluster/app";
import { type ProcessContext, utf8 } from "@quorate/cluster/app";
import { z } from "zod";

const Name = z.string().regex(/^\w{1,64}$/);
const Booking = z.object({ room: Name, night: z.iso.date(), guest: Name });

const api = new Hono<{ Bindings: ProcessContext<"rooms"> }>();
api.onError((error, c) => errorResponse(error, c.req.raw)); // An outage gives 503 or 504.

api.put("/rooms/:room/:night/:guest", zValidator("param", Booking), (c) => {
  const { room, night, guest } = c.req.valid("param");
  const { stores, locks } = c.env;

  async function book(): Promise<Response> {
    const entry = await stores.rooms.get(room);
    const nights: Record<string, string> = entry ? JSON.parse(utf8(entry.value)) : {};
    if (nights[night] === guest) return c.json({ room, night, guest }); // A retry.
    if (nights[night]) return c.json({ error: `room ${room} is taken on ${night}` }, 409);
    const outcome = await stores.rooms.transaction({
      compares: [modRevision(room, "=", entry?.modRevision ?? 0)], // Safe if the lock has expired.
      success: [put(room, JSON.stringify({ ...nights, [night]: guest }))],
      failure: [],
    });
    if (!committed(outcome).succeeded) return c.json({ error: "try again" }, 503);
    return c.json({ room, night, guest }, 201);
  }
  return locks.mutex(room).run(book, { waitMs: 2_000 });
});

const hotel = await defineCluster({
  name: "hotel",
  program: import.meta.url,
  stores: ["rooms"],
  services: { bookings: { fetch: api.fetch, instances: 2 } },
});
await hotel.run();
