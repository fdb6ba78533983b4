import { createMessageQueue } from "@quorate/message-queue";
import { ready, serverAddress } from "./drill.mjs";

const queue = await createMessageQueue({ directory: "data", listen: serverAddress });
await queue.createTopic("orders", { partitions: 4 });
ready();
