/** The registration of a service instance, and the order in which the instance stops. */
import { createRegistry } from "@quorate/registry";
import { pause, systemClock } from "@quorate/runtime";
import { formatAddress } from "@quorate/transport/tcp";
import type { JoinedCluster } from "../../nodes/joined-cluster.ts";
import type { SupervisedProgram } from "../../supervisor/supervised-program.ts";
import { DRAIN_MS } from "./connections.ts";

/** A crashed service stays registered this long. The gateway's health checks notice it sooner. */
const TTL_SECONDS = 5;
/** Timeout for deregistering. If the nodes are down, the registration expires after its TTL. */
const LEAVE_TIMEOUT_MS = 1_000;

/** An instance that already accepts requests. */
export interface ListeningInstance {
  /** Its HTTP port. */
  readonly port: number;
  /** Its scheme, if that is not plain HTTP. */
  readonly scheme?: "https";
  readonly metadata?: Readonly<Record<string, string>>;
  /** Makes the health check fail, while requests are still served. */
  failHealthCheck(): void;
  /** Stops accepting requests, and waits for those in flight. */
  close(): Promise<void>;
}

/** Registers an instance, so that gateways find it. If that fails, the instance is closed. */
export async function registerInstance(
  service: string,
  instance: ListeningInstance,
  { id, host, priority = 0, coordination }: JoinedCluster,
): Promise<SupervisedProgram> {
  const { port, scheme, metadata = {} } = instance;
  const url = scheme && { url: `${scheme}://${formatAddress({ host, port })}` };
  const registration = await createRegistry(coordination)
    .register({ service, id, host, port, ...url, metadata, priority }, { ttlSeconds: TTL_SECONDS })
    .catch(async (error: unknown) => {
      await instance.close();
      throw error;
    });
  let left: Promise<void> | undefined;
  const leave = async (drainMs: number): Promise<void> => {
    instance.failHealthCheck();
    await pause(systemClock, LEAVE_TIMEOUT_MS, [], registration.deregister());
    await pause(systemClock, drainMs, []);
    await instance.close();
  };
  // Without a drain, the supervisor is stopping the cluster, and its gateway has already stopped.
  return { drain: () => (left ??= leave(DRAIN_MS)), stop: () => (left ??= leave(0)) };
}
