import { createMemoryNetwork } from "@quorate/transport";

const network = createMemoryNetwork();
const [alice, bob] = [network.transport("alice"), network.transport("bob")];
alice.onPeer(({ peer, state }) => console.log(`${peer} is ${state}`));
bob.onRequest("greet", (from) => new TextEncoder().encode(`hello, ${from}`));
await Promise.all([alice.start(), bob.start()]);

network.partition("alice", "bob");
await alice.request("bob", "greet", new Uint8Array()).catch((error) => console.log(error.code));
network.heal();
console.log(new TextDecoder().decode(await alice.request("bob", "greet", new Uint8Array())));
await Promise.all([alice.stop(), bob.stop()]);
