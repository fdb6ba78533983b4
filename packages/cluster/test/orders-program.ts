/** A user's program. Each order is a key, a reminder that is due in a day, and a job that bills it. */
import { setTimeout as sleep } from "node:timers/promises";
import { committed, defineCluster, respond } from "@quorate/cluster/app";

const GROUP = { group: "desk" };

const inn = await defineCluster({
  name: "inn",
  program: import.meta.url,
  stores: ["rooms"],
  queue: true,
  locks: false,
  services: {
    desk: {
      instances: 1,
      routes: {
        "PUT /data/:id": async ({ params: { id = "" } }, { stores, queue }) => {
          committed(await stores.rooms.put(`order/${id}`, ""));
          const job = { value: id, jobId: id };
          committed(await queue.topic("reminders").publish({ ...job, delayMs: 86_400_000 }));
          committed(await queue.topic("bills").publish(job));
          return respond(200, id);
        },
        "GET /data/:id": async ({ params: { id = "" } }, { stores, queue }) =>
          respond(200, {
            isStored: (await stores.rooms.get(`order/${id}`)) !== undefined,
            hasReminder: (await queue.topic("reminders").jobs(GROUP).get(id)) !== undefined,
            bills: (await stores.rooms.get(`bill/${id}`))?.version ?? 0,
          }),
      },
    },
  },
  processes: {
    counts: {
      start: async ({ stores, queue, fail }) => {
        for (const name of ["reminders", "bills"])
          await queue.createTopic(name, { groups: ["desk"] });
        const options = { ...GROUP, concurrency: 32 };
        const worker = queue.topic<string>("bills").work(options, async ({ value }) => {
          committed(await stores.rooms.put(`bill/${value}`, ""));
          await sleep(300); // The rest of the job, so that every stop meets some.
        });
        worker.done.catch(fail);
        return worker;
      },
    },
    cleaner: { start: () => {} },
  },
});
await inn.run();
