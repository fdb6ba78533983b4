import { createFileSystem } from "@quorate/file-system";
import { serveWebHdfs } from "@quorate/file-system/webhdfs";
import { connectKv } from "@quorate/kv";
import { createClientId, createTcpTransport } from "@quorate/transport/tcp";
import { index, ports, ready, serverAddress } from "./drill.mjs";

const transport = createTcpTransport({ nodeId: createClientId(), clusterId: "quorate" });
await transport.start();
const kv = await connectKv(serverAddress);
const fs = createFileSystem({ copies: 1 }, { kv, transport });
const server = await serveWebHdfs(fs, { port: ports[index] });
ready();

process.once("SIGTERM", async () => {
  await server.stop();
  await kv.stop();
  await transport.stop();
});
