import type { PolicyName } from "./core/policy-options.ts";
import type { EndpointStatus } from "./endpoint.ts";

/** The most recent picks that all went to one endpoint. Picks with affinity are not counted. */
export interface PickStreak {
  readonly id: string | undefined;
  readonly picks: number;
}

/** The state of a balancer that `explain` describes. */
export interface ExplainedState {
  readonly nowMs: number;
  readonly policy: PolicyName;
  readonly endpoints: readonly EndpointStatus[];
  /** Why an endpoint is avoided, if it is. */
  readonly avoidedFor: (id: string) => string | undefined;
  /** Whether repeated failures have cost an endpoint the preference of its zone or priority. */
  readonly isFailing: (id: string) => boolean;
  /** Whether an endpoint's zone or priority gets no first attempts. */
  readonly isStandby: (id: string) => boolean;
  /** Problems with the source of snapshots. */
  readonly sourceProblems: readonly (string | undefined)[];
  readonly usesZeroWeight: boolean;
  readonly panic: boolean;
  readonly pending: number;
  readonly streak: PickStreak;
}

/** Policies that always pick the fastest endpoint while it is idle. */
const FASTEST_FIRST: ReadonlySet<PolicyName> = new Set(["adaptive", "least-response-time"]);
/** A streak of this many picks is not chance, and may look like a bug to the user. */
const LONG_STREAK = 20;

/** Builds the lines of `LoadBalancer.explain`. */
export function explain(state: ExplainedState): readonly string[] {
  const { endpoints, pending } = state;
  return [
    ...endpoints.map((status) => explainEndpoint(status, state)),
    endpoints.length === 0 && "the endpoint list is empty",
    ...state.sourceProblems,
    state.usesZeroWeight && "only endpoints with weight 0 are healthy, so they receive requests",
    state.panic && "panic mode: too few endpoints are healthy, so unhealthy ones are also used",
    pending > 0 && `${pending} requests are waiting at the concurrency limit`,
    explainStreak(state),
  ].filter((line) => typeof line === "string");
}

function explainEndpoint(
  status: EndpointStatus,
  { nowMs, avoidedFor, isFailing }: ExplainedState,
): string | undefined {
  const { endpoint, state, inFlight, circuit = "closed", ejectedUntilMs = nowMs } = status;
  const { id, weight } = endpoint;
  if (state === "ejected") {
    return `${id} is ejected for ${Math.max(0, Math.ceil(ejectedUntilMs - nowMs))} ms more`;
  }
  if (state === "draining") {
    const reason = weight === 0 ? " because its weight is 0" : "";
    return `${id} is draining${reason}: ${inFlight} in flight`;
  }
  if (state === "unhealthy") return `${id} is failing its health checks`;
  if (circuit !== "closed") return `the circuit of ${id} is ${circuit}`;
  const reason = avoidedFor(id);
  const lost = "keeps failing, so its zone and priority give it no preference";
  if (!reason) return isFailing(id) ? `${id} ${lost}` : undefined;
  return `${id} gets only trial requests: ${reason}${isFailing(id) ? `; it ${lost}` : ""}`;
}

function explainStreak({
  policy,
  streak,
  endpoints,
  avoidedFor,
  isFailing,
  isStandby,
}: ExplainedState): string | undefined {
  const healthy = endpoints.filter(
    ({ state, endpoint: { id } }) =>
      state === "healthy" && !avoidedFor(id) && !isFailing(id) && !isStandby(id),
  ).length;
  if (!FASTEST_FIRST.has(policy) || streak.picks < LONG_STREAK || healthy < 2) return undefined;
  if (streak.id === undefined) return undefined;
  return (
    `the last ${streak.picks} requests went to ${streak.id}: the ${policy} policy picks the ` +
    "fastest endpoint, and uses the others only for concurrent requests"
  );
}
