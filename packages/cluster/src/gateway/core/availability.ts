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
  /** Why the process is down. */
  readonly reason?: string;
}

/** Returns the names of the services that have no healthy instance. */
export function unavailableServices(instances: readonly ServiceInstance[]): string[] {
  const nameOf = ({ service = "the service" }: ServiceInstance): string => service;
  const available = new Set(instances.filter(({ state }) => state === "healthy").map(nameOf));
  return [...new Set(instances.map(nameOf))].filter((name) => !available.has(name));
}
