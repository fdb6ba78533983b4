// With ADDED in its environment, the application also has the store `guests` and a queue.
import { defineCluster, respond } from "@quorate/cluster/app";

async function write({ params: { value } }, { stores, queue }) {
  await stores.guests.put(value, value);
  await queue.createTopic("jobs", { groups: ["mail"] });
  await queue.topic("jobs").publish({ value, jobId: value });
  return respond(200, {});
}

async function read(_, { stores, queue }) {
  const guests = await stores.guests.getStrings("");
  const { waiting } = await queue.topic("jobs").jobs({ group: "mail" }).counts();
  return respond(200, { guests: [...guests.values()], waiting });
}

const app = await defineCluster({
  name: "hotel",
  program: import.meta.url,
  ...(process.env.ADDED ? { stores: ["rooms", "guests"], queue: true } : { stores: ["rooms"] }),
  services: { desk: { routes: { "PUT /guests/:value": write, "GET /guests": read } } },
});
await app.run();
