import { onTestFinished } from "vitest";
import {
  createTcpTransport,
  type TcpTransport,
  type TcpTransportDependencies,
  type TcpTransportOptions,
} from "../src/tcp/index.ts";

/** Creates a transport that listens on a free port, reconnects quickly, and stops after the test without a drain. */
export function tcpNode(
  nodeId: string,
  options: Partial<TcpTransportOptions> = {},
  dependencies: TcpTransportDependencies = {},
): TcpTransport {
  return tcpClient(nodeId, { listen: { port: 0 }, ...options }, dependencies);
}

/** Same as `tcpNode`, but does not listen. */
export function tcpClient(
  nodeId: string,
  options: Partial<TcpTransportOptions> = {},
  dependencies: TcpTransportDependencies = {},
): TcpTransport {
  const transport = createTcpTransport(
    {
      nodeId,
      clusterId: "test",
      reconnectBackoffMs: { min: 1, max: 10 },
      drainTimeoutMs: 0,
      ...options,
    },
    dependencies,
  );
  onTestFinished(() => transport.stop());
  return transport;
}
