import { promisify } from "node:util";
import zookeeper from "node-zookeeper-client";
import { startKeeper } from "@quorate/keeper";

const keeper = await startKeeper({ directory: "data/keeper", port: 0 }); // 0 picks a free port.
const client = zookeeper.createClient(keeper.clientAddress);
client.connect();

const mkdirp = promisify<string, string>(client.mkdirp.bind(client));
const create = promisify<string, Buffer, number, string>(client.create.bind(client));
const getData = promisify<string, Buffer>(client.getData.bind(client));
const setData = promisify<string, Buffer, unknown>(client.setData.bind(client));
const getChildren = promisify<string, string[]>(client.getChildren.bind(client));

// Naming: a path resolves to an address.
await mkdirp("/services/db");
await setData("/services/db", Buffer.from("10.0.0.5:5432"));
console.log(String(await getData("/services/db"))); // 10.0.0.5:5432

// Configuration: a read sets a watch, which fires once, at the next change.
await mkdirp("/config/log-level");
const changed = new Promise((resolve) => client.getData("/config/log-level", resolve, () => {}));
await setData("/config/log-level", Buffer.from("debug"));
await changed;
console.log(String(await getData("/config/log-level"))); // debug

// Group membership: an ephemeral znode is deleted when its session closes or expires.
await mkdirp("/workers");
await create("/workers/w-", Buffer.from("10.0.0.7"), zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL);
console.log(await getChildren("/workers")); // [ 'w-0000000000' ]

await new Promise<void>((resolve) => client.once("disconnected", resolve).close());
await keeper.stop();
