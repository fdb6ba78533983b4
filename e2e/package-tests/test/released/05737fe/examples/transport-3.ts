import { createMemoryNetwork } from "@quorate/transport";

const network = createMemoryNetwork();
const [alice, bob] = [network.transport("alice"), network.transport("bob")];
bob.onStream("upload", async (from, stream) => {
  let received = 0;
  for await (const chunk of stream) received += chunk.length;
  await stream.write(new TextEncoder().encode(`${received} bytes from ${from}`));
  await stream.end();
});
await Promise.all([alice.start(), bob.start()]);
const stream = await alice.openStream("bob", "upload");
for (let part = 0; part < 16; part++) await stream.write(new Uint8Array(65_536));
await stream.end();
for await (const chunk of stream) console.log(new TextDecoder().decode(chunk));
await Promise.all([alice.stop(), bob.stop()]);
