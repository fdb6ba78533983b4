/** An instance of a service, as the gateway's load balancer sees it. */
export interface ServiceInstance {
  /** The declared name of its service. Instances without one belong to the same service. */
  readonly service?: string;
  readonly state: string;
}

/** The state of a process that is neither a node nor a service. */
export interface BackgroundStatus {
  readonly id: string;
  readonly state: "up" | "down";
  /** Always 0 for a process on another machine. */
  readonly restarts: number;
  /** How many of `restarts` an operator requested. Absent if none, or on another machine. */
  readonly requestedRestarts?: number;
  /** True during a requested restart, until it has succeeded or failed. */
  readonly isRestarting?: boolean;
  /** Why the process is down. */
  readonly reason?: string;
}

/** The fields of a status that describe requested restarts. */
export type RequestedRestarts = Pick<BackgroundStatus, "requestedRestarts" | "isRestarting">;

/** Returns those fields of a process, without the ones that are 0 or false. */
export function requestedRestartsOf(process: RequestedRestarts): RequestedRestarts {
  const { requestedRestarts = 0, isRestarting } = process;
  return {
    ...(requestedRestarts > 0 && { requestedRestarts }),
    ...(isRestarting && { isRestarting }),
  };
}

/** Returns the names of the services that have no healthy instance. */
export function unavailableServices(instances: readonly ServiceInstance[]): string[] {
  const nameOf = ({ service = "the service" }: ServiceInstance): string => service;
  const available = new Set(instances.filter(({ state }) => state === "healthy").map(nameOf));
  return [...new Set(instances.map(nameOf))].filter((name) => !available.has(name));
}
