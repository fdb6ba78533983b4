// Writes the directory `stored`: a node with a snapshot and a log, the credentials of its open
// session, a backup file, and a node that has restored that file.
import { startKeeper } from "@quorate/keeper";
import { createMemoryNetwork } from "@quorate/transport";
import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { promisify } from "node:util";
import zookeeper from "node-zookeeper-client";

const { ACL, CreateMode } = zookeeper;
const CONTAINER = 4;

function start(directory) {
  const network = createMemoryNetwork();
  return startKeeper(
    { directory, listen: "keeper:7000", port: 0 },
    { createTransport: (address) => network.transport(address) },
  );
}

const keeper = await start("stored/node");
const client = zookeeper.createClient(keeper.clientAddress, { sessionTimeout: 60_000 });
client.connect();
await once(client, "connected");
client.addAuthInfo("digest", Buffer.from("owner:password"));
const call = (method, ...args) => promisify(client[method]).call(client, ...args);

async function fill(root) {
  await call("create", root, Buffer.from("first"));
  await call("setData", root, Buffer.of(0, 127, 128, 255));
  await call("create", `${root}/private`, Buffer.from("secret"), ACL.CREATOR_ALL_ACL);
  await call("create", `${root}/ephemeral`, CreateMode.EPHEMERAL);
  await call("create", `${root}/container`, CONTAINER);
  await call("create", `${root}/container/child`);
  await call("create", `${root}/item-`, CreateMode.PERSISTENT_SEQUENTIAL);
  // The leader deletes this container, with a log entry of its own.
  const transaction = client.transaction();
  transaction.create(`${root}/emptied`, CONTAINER).create(`${root}/emptied/child`);
  await promisify(transaction.commit).call(transaction);
  const deleted = new Promise((resolve) => client.exists(`${root}/emptied`, resolve, () => {}));
  await call("remove", `${root}/emptied/child`);
  await deleted;
}

await fill("/snapshot");
await keeper.log.takeSnapshot();
await fill("/log");
await keeper.backup("stored/keeper.backup");
const session = {
  id: client.getSessionId().toString("hex"),
  password: client.getSessionPassword().toString("hex"),
};
writeFileSync("stored/session.json", JSON.stringify(session));
await keeper.stop();

const restored = await start("stored/restored");
await restored.restore("stored/keeper.backup");
await restored.stop();
// The reserve is incompressible filler, which a node creates again.
for (const node of ["node", "restored"])
  rmSync(`stored/${node}/reserve`, { recursive: true, force: true });
// The client is still trying to resume its session.
process.exit(0);
