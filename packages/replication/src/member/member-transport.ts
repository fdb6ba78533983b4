import { type AddressInfo, createServer } from "node:net";
import type { Clock, Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import {
  createTcpTransport,
  formatAddress,
  type TcpAddress,
  type TcpTransport,
} from "@quorate/transport/tcp";
import { describeWrongName } from "@quorate/transport/tcp/internal";
import { ReplicationError } from "../replication-error.ts";
import type { MemberSettings } from "./member-options.ts";

/**
 * The transport of a member. One that reaches every node by name, as `MemoryNetwork` does, needs
 * none of the optional methods.
 */
export type MemberTransport = Transport &
  Partial<Pick<TcpTransport, "addPeer" | "removePeer" | "identify" | "explain" | "reloadTls">> & {
    /** @internal */
    readonly certificateOf?: TcpTransport["certificateOf"];
  };

export function createMemberTransport(
  { address, listen, clusterName, tls }: MemberSettings,
  dependencies: { readonly clock: Clock; readonly random: Random },
): MemberTransport {
  const wrongName = tls && describeWrongName(tls, address);
  if (wrongName) throw new ReplicationError("invalid-option", `tls.cert is unusable: ${wrongName}`);
  return createTcpTransport(
    { nodeId: address, clusterId: clusterName, ...(listen && { listen }), ...(tls && { tls }) },
    dependencies,
  );
}

/**
 * Replaces port 0 with the port that the directory was created with, or else with a free one. The
 * transport cannot pick the port, because it needs the node's name before it listens.
 */
export async function withChosenPort(
  settings: MemberSettings,
  stored: TcpAddress | undefined,
): Promise<MemberSettings> {
  if (settings.listen?.port !== 0) return settings;
  const { host } = settings.listen;
  const listen = { host, port: stored?.port ?? (await findFreePort(host)) };
  return { ...settings, listen, address: formatAddress(listen), mayBeKnown: stored !== undefined };
}

function findFreePort(host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer((socket) => socket.destroy());
    server.once("error", (cause) => {
      const message = `cannot listen on ${host}: ${cause.message}`;
      reject(new ReplicationError("invalid-option", message, { cause }));
    });
    server.listen({ host, port: 0 }, () => {
      const { port } = server.address() as AddressInfo;
      server.close(() => resolve(port));
    });
  });
}
