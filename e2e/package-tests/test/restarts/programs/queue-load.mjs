import { setTimeout as sleep } from "node:timers/promises";
import { connectMessageQueue } from "@quorate/message-queue";
import { committed, load, ready, serverAddress } from "./drill.mjs";

const orders = connectMessageQueue({ nodes: [serverAddress] }).topic("orders");
async function publish({ id }) {
  await sleep(50);
  committed(await orders.publish({ value: id }));
}
load([publish], { success: "submitted", prefix: "order:" });
ready();
