import { createSimulation } from "@quorate/simulation";

const world = createSimulation({ seed: 7, network: { latencyMs: { min: 1, mean: 5, max: 50 } } });

const server = world.node("server", async ({ transport }) => {
  let count = 0;
  transport.onRequest("increment", () => Uint8Array.of(++count));
  await transport.start();
  return { count: () => count };
});

const client = world.node("client", async ({ transport, clock }) => {
  let acknowledged = 0;
  const increment = async (): Promise<void> => {
    for (;;) {
      try {
        await transport.request("server", "increment", new Uint8Array(), { timeoutMs: 100 });
        return void acknowledged++;
      } catch {
        await new Promise<void>((resolve) => clock.setTimer(20, resolve)); // and again
      }
    }
  };
  await transport.start();
  return { increment, acknowledged: () => acknowledged };
});

await Promise.all([server.start(), client.start()]);
world.clock.setTimer(60, () => world.network.block("server", "client")); // answers are held back
world.clock.setTimer(800, () => world.network.heal());
for (let at = 0; at < 20; at++) await world.settled(client.instance!.increment());

console.log(`acknowledged ${client.instance!.acknowledged()}, counted ${server.instance!.count()}`);
// counted more than acknowledged: increments need an id, so that the server knows a retry
