/** A user's program that declares its parts in the way that `FORM` names, and writes to each. */
import { defineCluster, type ProcessContext, respond, type WithQueue } from "@quorate/cluster/app";
import type { NodeStart } from "@quorate/cluster/nodes";
import { createFileSystem } from "@quorate/file-system";
import { createLeaderlessClient } from "@quorate/leaderless-store";
import { connectMessageQueue } from "@quorate/message-queue";

type Context = ProcessContext & Partial<WithQueue>;

const shards = process.env["STORES"]!.split(",");
const form = process.env["FORM"]!;
const OTHERS = { queue: true, files: true, leaderless: ["carts"] };
const stores = () => ({ shards, ...OTHERS });
const hook = (parts: object) => async () => ({
  configure: (start: NodeStart) => ({ ...start, shards, ...parts }),
});
const FORMS: Record<string, object> = {
  list: {},
  option: { queue: true, node: hook({}) },
  function: { stores },
  "stores only": { stores: () => ({ shards }) },
  hook: { node: hook(OTHERS) },
  "function beside a hook": { stores, node: hook({}) },
  "function and hook": { stores, node: hook(OTHERS) },
};

/** Reads the value in a part, after writing `value` if there is one. A lock gives its next token. */
async function access(context: Context, part: string, value?: string): Promise<unknown> {
  const { transport, ids: nodes } = context.nodes;
  switch (part) {
    case "locks":
      return context.locks.mutex("door").run(({ token }) => Number(token));
    case "holder": {
      const door = context.locks.mutex("door");
      return door.run(async () => (await door.list())[0]?.metadata);
    }
    case "queue": {
      const queue =
        form === "option" ? context.queue! : connectMessageQueue({ nodes }, { transport });
      const topic = queue.topic("reminders");
      if (value) {
        await queue.createTopic("reminders", { groups: ["mail"] });
        await topic.publish({ value, jobId: value, delayMs: 86_400_000, replace: true });
      }
      const { delayed, waiting } = await topic.jobs({ group: "mail" }).counts();
      return delayed + waiting;
    }
    case "files": {
      const files = createFileSystem({ copies: 1 }, { kv: context.coordination, transport });
      if (value) await files.writeFile("/value", value);
      return String(await files.readFile("/value"));
    }
    case "carts": {
      const carts = createLeaderlessClient({ nodes, name: part }, { transport });
      if (value) await carts.put("key", value, { copies: 1 });
      return String((await carts.get("key", { copies: 1 })).values[0]);
    }
    default:
      if (value) await context.stores[part]!.put("key", value);
      return context.stores[part]!.getString("key");
  }
}

const idle = { instances: 0, start: () => {} };
const inn = await defineCluster({
  name: "inn",
  program: import.meta.url,
  stores: shards,
  ...FORMS[form],
  services: {
    desk: {
      instances: 1,
      routes: {
        "PUT /data/:part/:value": async ({ params: { part = "", value } }, context) =>
          respond(200, await access(context, part, value)),
        "GET /data/:part": async ({ params: { part = "" } }, context) =>
          respond(200, await access(context, part)),
      },
    },
  },
  processes: { counts: idle, cleaner: idle },
});
await inn.run();
