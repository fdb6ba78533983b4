/** A booking service with login and a signed webhook. Its second release adds a store. */
import { createHmac, timingSafeEqual } from "node:crypto";
import { join } from "node:path";
import { zValidator } from "@hono/zod-validator";
import {
  committed,
  defineCluster,
  errorResponse,
  type ProcessContext,
  put,
  version,
} from "@quorate/cluster/app";
import { Hono } from "hono";
import { jwt, sign } from "hono/jwt";
import { z } from "zod";

type Store = "rooms" | "reviews";

const { SECRET = "", RELEASE = "1" } = process.env;
const api = new Hono<{
  Bindings: ProcessContext<Store>;
  Variables: { jwtPayload: { sub: string } };
}>();
api.onError((error, c) => errorResponse(error, c.req.raw));

const isSigned = (text: string, signature = ""): boolean => {
  const expected = createHmac("sha256", SECRET).update(text).digest();
  const given = Buffer.from(signature, "hex");
  return given.length === expected.length && timingSafeEqual(given, expected);
};

api.post(
  "/login",
  zValidator("json", z.object({ guest: z.string(), code: z.string() })),
  async (c) => {
    const { guest, code } = c.req.valid("json");
    return isSigned(guest, code) ? c.text(await sign({ sub: guest }, SECRET)) : c.text("", 401);
  },
);
api.post("/payments", async (c) => {
  const body = await c.req.text();
  if (!isSigned(body, c.req.header("x-signature"))) return c.text("", 401);
  const { room } = z.object({ room: z.string() }).parse(JSON.parse(body));
  committed(await c.env.stores.rooms.put(`paid/${room}`, ""));
  return c.body(null, 204);
});
api.get("/bug", (c) => {
  void Promise.reject(new Error("nobody awaits this"));
  return c.body(null, 204);
});
api.use("/rooms/*", jwt({ secret: SECRET, alg: "HS256" }));
api.put("/rooms/:room", async (c) => {
  const key = `booking/${c.req.param("room")}`;
  const { succeeded } = await c.env.locks.mutex(key).run(async () =>
    committed(
      await c.env.stores.rooms.transaction({
        compares: [version(key, "=", 0)],
        success: [put(key, c.get("jwtPayload").sub)],
        failure: [],
      }),
    ),
  );
  return c.text(RELEASE, succeeded ? 201 : 409);
});
api.get("/status", async (c) => {
  const { rooms, reviews } = c.env.stores;
  return c.json({
    booked: (await rooms.getStrings("booking/")).size,
    paid: (await rooms.getStrings("paid/")).size,
    counted: Number(await rooms.getString("counts/all")),
    reviews: RELEASE === "1" ? {} : Object.fromEntries(await reviews.getStrings("review/")),
  });
});
if (RELEASE !== "1") {
  api.put("/rooms/:room/review", async (c) => {
    committed(await c.env.stores.reviews.put(`review/${c.req.param("room")}`, await c.req.text()));
    return c.body(null, 204);
  });
}

async function countBookings({ stores, directory, fail }: ProcessContext<Store>) {
  const { kvSink, kvSource } = await import("@quorate/kv/stream");
  const { createPipeline, fileCheckpoints, runPipeline } = await import("@quorate/stream");
  const checkpoints = fileCheckpoints({ directory: join(directory, "checkpoints") });
  const pipeline = createPipeline();
  pipeline
    .from(kvSource({ stores: { rooms: stores.rooms }, prefix: "booking/", decode: () => "all" }))
    .keyBy((key) => key)
    .aggregate({ create: () => 0, add: (sum) => sum + 1, result: (sum) => sum }, (sum) => sum)
    .named("bookings")
    .to(
      kvSink({ store: stores.rooms, prefix: "counts/", keyOf: () => "all", checkpoints }),
      "counts",
    );
  const run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 200 });
  run.done.catch(fail);
  return { stop: async () => void (await run.stop()) };
}

const hotel = await defineCluster<Store>({
  name: "hotel",
  program: import.meta.url,
  stores: RELEASE === "1" ? ["rooms"] : ["rooms", "reviews"],
  services: { api: { fetch: api.fetch, isPublic: true } },
  processes: { counter: { start: countBookings } },
});
await hotel.run();
