/**
 * An outline holds the parts of a declaration that take effect only when `up` starts. `up --watch`
 * compares its own with that of each reloaded process, to report changes that need a restart.
 */
import type { ClusterPlan } from "./cluster-plan.ts";

/** Serialized values by the name of the option. */
export type Outline = Readonly<Record<string, string | undefined>>;

export function outlineOf({ declaration, kinds }: ClusterPlan): Outline {
  const { stores, quotaBytes, requestTimeoutMs, maxNodeBlockedMs, settings, node, gateway } =
    declaration;
  const parts: Record<string, unknown> = {
    stores,
    queue: declaration.queue,
    alerts: declaration.alerts,
    quotaBytes,
    requestTimeoutMs,
    maxNodeBlockedMs,
    settings,
    node,
    gateway,
  };
  for (const { name, instances, id, service, process } of kinds) {
    const {
      fetch,
      routes = {},
      path,
      proxy,
      isPublic,
      protectLastInstance,
      registeredAs,
      priority,
    } = service ?? {};
    const forwarded = Object.entries(routes).map(([key, route]) =>
      typeof route === "function"
        ? [key, null, null]
        : [key, route.isRepeatable, route.schemas?.headers],
    );
    const routing = [!fetch, forwarded, path, proxy, isPublic, protectLastInstance, registeredAs];
    parts[`${service ? "services" : "processes"}.${name}`] = [
      instances,
      id,
      priority,
      routing,
      process?.listens,
    ];
  }
  return Object.fromEntries(Object.entries(parts).map(([name, part]) => [name, serialize(part)]));
}

/** Returns the names of the options that differ. */
export function changedOptions(before: Outline, after: Outline): string[] {
  return Object.keys({ ...before, ...after }).filter((name) => before[name] !== after[name]);
}

function serialize(part: unknown): string | undefined {
  return JSON.stringify(part, (_key, value: unknown) =>
    typeof value === "function" ? String(value) : value,
  );
}
