import { freePort } from "@quorate/servers";
import type { Deployment, Event, Instance } from "./deployment.ts";
import type { Row } from "./rows.ts";

export const ORDERS = ["stop first", "start first"] as const;
export type Order = (typeof ORDERS)[number];

export const RESTARTS = Number(process.env["QUORATE_RESTARTS"] ?? 10);
/** Pieces of work that must finish between two restarts. */
const WORK_PER_RESTART = 10;

/** The time in which the restarts happen. */
interface Span {
  fromMs: number;
  toMs: number;
}

export interface Outcome {
  /** Longest time in which no process finished any work of one kind. */
  readonly pauseMs: number;
  /** Longest time from the submission of a message or job to its end. */
  readonly waitMs: number;
  /** Longest time from SIGTERM to the exit. */
  readonly stopMs: number;
  readonly done: number;
  readonly faults: {
    /** The reason why the row ended early. */
    readonly unfinished: string[];
    readonly failed: string[];
    readonly repeated: string[];
    readonly stderr: string[];
    readonly exits: string[];
  };
}

/** Restarts the program of a row under load. The members of a cluster take turns. */
export async function runRow(row: Row, order: Order, deployment: Deployment): Promise<Outcome> {
  const ports = await Promise.all([freePort(), freePort(), freePort(), freePort()]);
  deployment.environment["PORTS"] = ports.join();
  const span: Span = { fromMs: Infinity, toMs: Infinity };
  const unfinished: string[] = [];
  const turnedAway = new Set<Instance>();
  const members = row.members ?? 1;
  const environmentOf = (start: number) => ({
    START: start,
    INDEX: start % (row.members ?? 2),
    ...row.environment?.(ports),
  });

  async function restart(old: Instance, start: number): Promise<Instance> {
    const next = () => deployment.start(row.program, environmentOf(start));
    if (order === "stop first") return old.stop().then(next);
    if (row.overlap === "in-use") {
      const early = deployment.spawn(row.program, environmentOf(start));
      await deployment.until("the overlapping start to fail", () => early.exit !== undefined);
      if (early.exit === 1 && early.stderr.includes("in-use")) turnedAway.add(early);
      else throw new Error(`the overlapping start did not fail with in-use: ${early.stderr}`);
      return old.stop().then(next);
    }
    const successor = await next();
    // A fenced process must end cleanly whether or not the signal arrives before it notices.
    if (row.overlap !== "fenced" || start % 2 === 0) await old.stop();
    await deployment.until("the fenced process to exit", () => old.exit !== undefined);
    return successor;
  }

  try {
    await row.prepare?.(deployment);
    for (const server of row.servers ?? []) await deployment.start(server);
    const running = await Promise.all(
      Array.from({ length: members }, (_, at) => deployment.start(row.program, environmentOf(at))),
    );
    for (const load of row.loads ?? []) await deployment.start(load);
    await progress(deployment, WORK_PER_RESTART);
    span.fromMs = Date.now();
    for (let start = members; start < members + RESTARTS; start++) {
      running.push(await restart(running.shift()!, start));
      // The count varies, so that the signal finds periodic work in different phases.
      await progress(deployment, WORK_PER_RESTART + start);
    }
  } catch (error) {
    unfinished.push((error as Error).message);
  }
  span.toMs = Date.now();
  const judged = deployment.instances.filter((instance) => !turnedAway.has(instance));
  return outcomeOf(deployment, judged, span, unfinished);
}

/** Waits for all work that has been submitted so far, and then for `count` more pieces. */
async function progress(deployment: Deployment, count: number): Promise<void> {
  const submitted = deployment.events("submitted");
  await deployment.until("the submitted work to finish", () => {
    const settled = [...deployment.events("done"), ...deployment.events("failed")];
    const ids = new Set(settled.map(({ id }) => id));
    return submitted.every(({ id }) => ids.has(id));
  });
  const before = deployment.events("done");
  const kinds = new Set(before.map(kindOf));
  await deployment.until("new work of each kind to finish", () => {
    const added = deployment.events("done").slice(before.length);
    return added.length >= count && new Set(added.map(kindOf)).size >= kinds.size;
  });
}

function kindOf({ id }: Event): string {
  return id.slice(0, id.indexOf(":") + 1);
}

function longestPause(done: readonly Event[], { fromMs, toMs }: Span): number {
  const within = done.map(({ atMs }) => atMs).filter((atMs) => atMs > fromMs && atMs < toMs);
  const times = [Math.min(fromMs, toMs), ...within, toMs].toSorted((a, b) => a - b);
  return times.reduce((most, atMs, at) => Math.max(most, atMs - (times[at - 1] ?? atMs)), 0);
}

function outcomeOf(
  deployment: Deployment,
  instances: readonly Instance[],
  span: Span,
  unfinished: string[],
): Outcome {
  const repeats = (kind: "started" | "done") => {
    const seen = new Set<string>();
    const events = deployment.events(kind).filter(({ id }) => seen.has(id) || !seen.add(id));
    return events.map(({ id }) => `${kind} ${id}`);
  };
  const ended = new Set(deployment.events("ended").map(({ pid }) => pid));
  const done = deployment.events("done");
  const pauses = [...new Set(done.map(kindOf))].map((kind) =>
    longestPause(
      done.filter((event) => kindOf(event) === kind),
      span,
    ),
  );
  const endedAtMs = new Map(
    [...deployment.events("failed"), ...done].map(({ id, atMs }) => [id, atMs]),
  );
  const waits = deployment
    .events("submitted")
    .filter(({ atMs }) => atMs > span.fromMs)
    .map(({ id, atMs }) => (endedAtMs.get(id) ?? span.toMs) - atMs);
  return {
    pauseMs: Math.max(0, ...pauses),
    waitMs: waits.reduce((most, ms) => Math.max(most, ms), 0),
    stopMs: Math.max(...instances.map(({ stopMs }) => stopMs)),
    done: done.length,
    faults: {
      unfinished,
      failed: deployment.events("failed").map(({ id, message }) => `${id}: ${message}`),
      repeated: [...repeats("started"), ...repeats("done")],
      stderr: instances.filter(({ stderr }) => stderr).map((it) => `${it.program}: ${it.stderr}`),
      exits: instances.flatMap(({ program, pid, exit }) => {
        // A signal that arrives while Node.js is already exiting kills it.
        const isClean = ended.has(pid) && (exit === 0 || exit === "SIGTERM");
        if (exit === undefined || isClean) return [];
        return `${program}: ${exit === 0 ? "process.exit" : exit}`;
      }),
    },
  };
}
