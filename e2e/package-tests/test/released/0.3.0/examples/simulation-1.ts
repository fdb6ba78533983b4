import { pause } from "@quorate/runtime";
import { createSimulation } from "@quorate/simulation";

const world = createSimulation({ seed: 7, network: { latencyMs: { min: 1, mean: 5, max: 50 } } });

const server = world.node("server", async ({ transport }) => {
  let visits = 0;
  transport.onRequest("visit", () => Uint8Array.of(++visits));
  await transport.start();
  return { counted: () => visits };
});

const client = world.node("client", async ({ transport, clock }) => {
  await transport.start();
  const visit = async (): Promise<void> => {
    const response = transport.request("server", "visit", new Uint8Array(), { timeoutMs: 100 });
    await response.catch(() => pause(clock, 20, []).then(visit)); // retry after 20 ms
  };
  return { visit };
});

const { counted } = await server.start();
const { visit } = await client.start();
world.clock.setTimer(60, () => world.network.block("server", "client")); // delays the responses
world.clock.setTimer(800, () => world.network.heal());
for (let count = 0; count < 20; count++) await world.settled(visit());
console.log(`20 visits, ${counted()} counted`);
