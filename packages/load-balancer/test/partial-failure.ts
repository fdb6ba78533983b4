import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createLoadBalancer, type Pick, type PolicyName } from "../src/index.ts";

export const FAULTS = [
  "hang",
  "429",
  "404",
  "reset",
  "trickle",
  "flap",
  "other protocol",
  "fails half",
] as const;
export type Fault = (typeof FAULTS)[number];

export interface PartialFailure {
  /** By server: its fault, or `undefined` for a healthy one. */
  readonly faults: readonly (Fault | undefined)[];
  /** Callers that each send their next request when the last has finished. */
  readonly callers: number;
  readonly requests: number;
  /** The faults begin at this request. */
  readonly from: number;
  /** The faults end at this request. */
  readonly until?: number;
  readonly idempotent?: boolean;
  /** The share of requests that get 404 from any server. They do not count as failed. */
  readonly missing?: number;
  readonly meanServiceMs?: number;
}

export interface Sent {
  readonly server: number;
  readonly failed: boolean;
}

const FLAP_MS = 2_000;
const DAY_MS = 86_400_000;
const DEADLINE_FACTOR = 50;

/** Sends requests with a deadline through `execute`, in virtual time. Returns them in order. */
export async function simulatePartialFailure(
  scenario: PartialFailure,
  policy: PolicyName,
  seed: number,
): Promise<Sent[]> {
  const { faults, from, until = Infinity, idempotent = false, meanServiceMs = 10 } = scenario;
  const clock = new VirtualClock();
  const random = seededRandom(seed);
  const sleep = (ms: number) => new Promise<void>((wake) => clock.setTimer(ms, wake));
  const never = () => new Promise<never>(() => {});
  const sent: Sent[] = [];
  let started = 0;

  function faultOf(server: number): Fault | undefined {
    const fault = started > from && started <= until ? faults[server] : undefined;
    if (fault === "flap") return Math.floor(clock.now() / FLAP_MS) % 2 === 0 ? fault : undefined;
    return fault === "fails half" && random.next() < 0.5 ? undefined : fault;
  }

  async function respond(pick: Pick, isMissing: boolean) {
    const fault = faultOf(pick.endpoint.port);
    if (fault === undefined) {
      await sleep(meanServiceMs * (0.5 - 0.5 * Math.log(1 - random.next())));
      return { headers: {}, status: isMissing ? 404 : 200, isRight: true };
    }
    await sleep(meanServiceMs / 10);
    if (fault === "trickle") pick.firstByte();
    if (fault === "hang" || fault === "trickle") return never();
    if (fault === "429" || fault === "404") {
      return { headers: {}, status: Number(fault), isRight: false };
    }
    const details = { reset: { code: "ECONNRESET" }, flap: { status: 503 } }[fault];
    throw Object.assign(new Error(fault), details);
  }

  const endpoints = faults.map((_, port) => ({ id: `s${port}`, host: "simulated", port }));
  const probe = async () => ({ inFlight: 0, latencyMs: meanServiceMs });
  await using balancer = createLoadBalancer(
    { endpoints, policy },
    { clock, probe, random: random.fork("balancer") },
  );

  async function call(): Promise<void> {
    while (started < scenario.requests) {
      const index = started++;
      const isMissing = random.next() < (scenario.missing ?? 0);
      const deadline = new AbortController();
      const timer = clock.setTimer(DEADLINE_FACTOR * meanServiceMs, () =>
        deadline.abort(new DOMException("deadline", "TimeoutError")),
      );
      let server = -1;
      const response = await balancer
        .execute(
          (pick) => {
            server = pick.endpoint.port;
            return respond(pick, isMissing);
          },
          { idempotent, signal: deadline.signal },
        )
        .catch(() => undefined);
      timer.cancel();
      sent[index] = { server, failed: response?.isRight !== true };
    }
  }

  await clock.until(Promise.all(Array.from({ length: scenario.callers }, call)), DAY_MS);
  return sent;
}

export function shareOf(sent: readonly Sent[], matches: (one: Sent) => boolean): number {
  return sent.filter(matches).length / sent.length;
}

export function failedShare(sent: readonly Sent[]): number {
  return shareOf(sent, ({ failed }) => failed);
}
