import {
  answered,
  defineCluster,
  modRevision,
  problem,
  put,
  uncommitted,
  utf8,
} from "@quorate/cluster/app";

async function book(rooms, params) {
  const { room, night, guest } = params;
  const entry = await rooms.get(room);
  const nights = new Map(entry ? JSON.parse(utf8(entry.value)) : []);
  if (nights.get(night) === guest) return answered(200, { room, night, guest }); // A retry.
  if (nights.has(night)) return problem(409, `room ${room} is taken on ${night}`);
  const outcome = await rooms.transaction({
    compares: [modRevision(room, "=", entry?.modRevision ?? 0)], // Safe even if the lock expires.
    success: [put(room, JSON.stringify([...nights, [night, guest]]))],
    failure: [],
  });
  if (outcome.kind !== "committed") return uncommitted(outcome); // 503 rejected, 504 unknown
  if (!outcome.result.succeeded) return problem(503, `room ${room} has changed; try again`);
  return answered(201, { room, night, guest });
}

const hotel = await defineCluster({
  name: "hotel",
  program: import.meta.url,
  stores: ["rooms"],
  services: {
    bookings: {
      instances: 2,
      routes: {
        "PUT /rooms/:room/:night/:guest": ({ params }, { stores, locks }) =>
          locks.mutex(params.room).run(() => book(stores.rooms, params), { waitMs: 2_000 }),
      },
    },
  },
});
await hotel.run();
