import { MessageChannel } from "node:worker_threads";
import { transportCompliance } from "@quorate/transport/compliance";
import { PortTransport } from "./port-transport.ts";

transportCompliance("PortTransport", (limits) => {
  const nodes = new Map<string, PortTransport>();
  const started = new Set<string>();
  const connect = (a: string, b: string): void => {
    const { port1, port2 } = new MessageChannel();
    nodes.get(a)?.connect(b, port1);
    nodes.get(b)?.connect(a, port2);
  };
  return {
    create(nodeId) {
      const transport = new PortTransport(nodeId, limits);
      nodes.set(nodeId, transport);
      started.delete(nodeId);
      return transport;
    },
    async add(transport) {
      await transport.start();
      for (const other of started) connect(transport.nodeId, other);
      started.add(transport.nodeId);
    },
    // Replacing the connection breaks the old one.
    disconnect: connect,
  };
});
