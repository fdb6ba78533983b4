import { createTcpTransport } from "@quorate/transport/tcp";

const transport = createTcpTransport({ nodeId: "server", clusterId: "bench", listen: { port: 0 } });
transport.onRequest("echo", (_, message) => message);
await transport.start();
process.send!(transport.address.port);
