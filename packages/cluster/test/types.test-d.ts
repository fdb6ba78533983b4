import type { ExtendedKvClient } from "@quorate/kv";
import type { QueueClient } from "@quorate/message-queue";
import { expectTypeOf } from "vitest";
import {
  type ClusterDeclaration,
  defineCluster,
  type FetchHandler,
  type ProcessContext,
  type WithQueue,
} from "../src/app/index.ts";
import { makeCertificates } from "../src/nodes/machines/index.ts";

const hotel = { name: "hotel", program: import.meta.url };
declare const needsRooms: FetchHandler<"rooms">;

await defineCluster({
  ...hotel,
  stores: ["rooms", "guests"],
  settings: { create: () => ({ floors: 3 }) },
  services: {
    bookings: {
      fetch(request, { stores, settings }) {
        expectTypeOf(request).toEqualTypeOf<Request>();
        expectTypeOf<keyof typeof stores>().toEqualTypeOf<"rooms" | "guests">();
        expectTypeOf(stores.rooms).toEqualTypeOf<ExtendedKvClient>();
        expectTypeOf(settings.floors).toEqualTypeOf<number>();
        // @ts-expect-error: only the declared stores exist.
        void stores.bills;
        return new Response();
      },
    },
  },
});

await defineCluster({ ...hotel, stores: ["rooms"], services: { a: { fetch: needsRooms } } });

declare const needsQueue: (context: ProcessContext<"rooms"> & WithQueue) => Promise<void>;
const withQueue = await defineCluster({
  ...hotel,
  stores: ["rooms"],
  queue: true,
  services: {
    a: {
      fetch: needsRooms,
      start: ({ queue }) => void expectTypeOf(queue).toEqualTypeOf<QueueClient>(),
    },
  },
  processes: { b: { run: needsQueue } },
});
expectTypeOf((await withQueue.start({ directory: "data" })).queue).toEqualTypeOf<QueueClient>();
// @ts-expect-error: a cluster needs a directory.
await withQueue.start({});
// @ts-expect-error: certificates need a directory.
await makeCertificates({ cluster: "hotel", machines: {} });
// @ts-expect-error: only a declared queue exists.
await defineCluster({ ...hotel, stores: ["rooms"], processes: { b: { run: needsQueue } } });
// @ts-expect-error: a handler returns a Response.
await defineCluster({ ...hotel, stores: [], services: { a: { fetch: () => "booked" } } });
// @ts-expect-error: a cluster needs the program that its processes run.
await defineCluster({ name: "hotel", stores: [] });

await defineCluster({
  ...hotel,
  stores: ["rooms"],
  processes: {
    a: { run: async ({ stores }) => expectTypeOf<keyof typeof stores>().toEqualTypeOf<"rooms">() },
    b: { start: ({ stores }) => void stores.rooms },
  },
});
// @ts-expect-error: a background process needs start or run.
await defineCluster({ ...hotel, stores: ["rooms"], processes: { a: { instances: 1 } } });
declare const declared: ClusterDeclaration;
expectTypeOf(declared.processes!["a"]!.start).toBeFunction();
await defineCluster(declared);
