import { replicate } from "@quorate/raft";

const [directory = "raft-data", listen, ...peers] = process.argv.slice(2);
const shop = await replicate({
  directory,
  listen,
  peers,
  state: { soup: 100 },
  actions: {
    buy(state, count: number) {
      if (state.soup < count) throw new Error("sold out");
      return (state.soup -= count);
    },
  },
});

await shop.ready({ timeoutMs: Infinity }); // waits for the other nodes
console.log("bought 2, left:", await shop.actions.buy(2)); // applied exactly once
console.log("in stock:", await shop.read((state) => state.soup)); // never out of date

if (listen) shop.onChange(() => console.log(shop.readLocal((state) => state)));
else await shop.stop();
