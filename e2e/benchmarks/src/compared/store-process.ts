/** One node of `onStore`. */
import { startKvNode } from "@quorate/kv";
import { createMessageQueue } from "@quorate/message-queue";
import { replicate } from "@quorate/raft";

const [store, directory = "", listen = "", ...peers] = process.argv.slice(2);
const options = { directory, listen, peers };

if (store === "kv") await startKvNode({ ...options, keepRevisions: 1_000 });
else if (store === "queue") await createMessageQueue(options);
else {
  await replicate({
    ...options,
    serveClients: true,
    state: new Map<string, string>(),
    actions: { put: (state, key: string, value: string) => void state.set(key, value) },
  });
}
process.send!("ready");
