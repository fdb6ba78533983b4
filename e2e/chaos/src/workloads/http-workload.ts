import type { LocalCluster } from "@quorate/cluster/app";
import { pick, systemClock } from "@quorate/runtime";
import { checkLinearizability, keyValueModel } from "@quorate/simulation/checker";
import { KeyRing, SHARED_PREFIX } from "@quorate/test-kit/key-ring";
import { join } from "node:path";
import { STORE } from "../node-process.ts";
import { pause } from "../pause.ts";
import { HttpHistory, type HttpInput, type HttpOutcome } from "./http-history.ts";
import type { KvResult } from "./kv-workload.ts";
import { NOTES_APP, type NotesSettings, REQUEST_TIMEOUT_MS } from "./notes-app.ts";
import { type ProcessFaultCounts, runProcessNemesis } from "./process-faults.ts";
import type { Workload, WorkloadContext } from "./workload.ts";

const CLIENTS_PER_SERVICE = 6;
/** Mean pause between a client's writes. */
const PAUSE_MS = 100;
const KEYS = 5;
const MAX_UNKNOWN_PER_KEY = 6;
/** A pause is long enough for the gateway to give up on a write, and for later writes to follow. */
const FAULTS = {
  killProbability: 0.25,
  pausedMs: { min: 3 * REQUEST_TIMEOUT_MS, max: 6 * REQUEST_TIMEOUT_MS },
};
/** Far beyond the gateway's timeout, so that the gateway decides the outcome. */
const CLIENT_TIMEOUT_MS = 30_000;
const RECOVERY_TIMEOUT_MS = 60_000;

export interface HttpResult extends ProcessFaultCounts, Pick<KvResult, "history" | "check"> {
  readonly puts: Readonly<Record<HttpOutcome, number>>;
  readonly violations: readonly string[];
}

/**
 * Runs clients that read and overwrite shared keys through a gateway. The instances of its services
 * are killed and paused in addition to the node faults. The responses must be linearizable.
 */
export class HttpWorkload implements Workload<HttpResult> {
  readonly #context: WorkloadContext;
  readonly #history: HttpHistory;
  readonly #keys = new KeyRing(KEYS, MAX_UNKNOWN_PER_KEY);
  readonly #faultCounts: ProcessFaultCounts = { killed: 0, paused: 0 };
  #app: LocalCluster | undefined;
  #written = 0;

  constructor(context: WorkloadContext) {
    this.#context = context;
    this.#history = new HttpHistory(context.now);
  }

  async start(signal: AbortSignal): Promise<void> {
    const { clusterId, addresses, crashes } = this.#context.cluster;
    const settings: NotesSettings = { target: { clusterId, addresses, store: STORE } };
    const directory = join(this.#context.directory, "notes");
    this.#app = await NOTES_APP.start({ directory, nodes: 1, port: 0, settings, signal });
    process.prependListener("exit", this.#killAtExit);
    for (const instance of Object.values(this.#app.instances).flat()) {
      instance.onEvent((event) => {
        // The nemesis sends SIGKILL, and a Ctrl-C reaches all processes of a terminal.
        if (event.kind !== "ended" || /SIG(KILL|INT)$/.test(event.reason) || !this.#app) return;
        crashes.push({ node: instance.id, reason: event.reason });
      });
    }
  }

  async run(signal: AbortSignal): Promise<void> {
    const tasks = Object.entries(this.#app!.instances).flatMap(([service, processes]) => {
      const random = this.#context.random.fork(`http ${service}`);
      const nemesis = { ...FAULTS, processes, counts: this.#faultCounts, random };
      const clients = Array.from({ length: CLIENTS_PER_SERVICE }, (_, index) =>
        this.#runClient(service, `${service}.${index + 1}`, signal),
      );
      return [runProcessNemesis(nemesis, signal), ...clients];
    });
    await Promise.all(tasks);
  }

  async finish(): Promise<HttpResult> {
    const unavailable: string[] = [];
    for (const service of Object.keys(this.#app!.instances)) {
      if (await this.#servesAgain(service)) continue;
      unavailable.push(`the service ${service} does not serve after healing`);
    }
    const { operations: history, puts, violations } = this.#history;
    return {
      ...this.#faultCounts,
      history,
      check: checkLinearizability(history, keyValueModel()),
      puts,
      violations: [...violations, ...unavailable],
    };
  }

  async stop(): Promise<void> {
    const app = this.#app;
    process.off("exit", this.#killAtExit);
    this.#app = undefined;
    await app?.stop();
  }

  /** A paused process would not notice that its parent has exited. */
  readonly #killAtExit = (): void => {
    const { instances, nodes } = this.#app!;
    for (const each of [...Object.values(instances).flat(), nodes.process("n1")]) each.kill();
  };

  async #runClient(service: string, client: string, signal: AbortSignal): Promise<void> {
    const random = this.#context.random.fork(client);
    while (!signal.aborted) {
      const name = pick(random, this.#keys.names);
      const key = name.replace(SHARED_PREFIX, "note-"); // distinct from the keys of `kv`
      // Reading first exposes a late write before it is overwritten.
      for (const op of ["get", "put"] as const) {
        this.#context.onOperation();
        const outcome = await this.#send(service, client, op, key);
        if (outcome === "unknown") this.#keys.noteUnknown(name);
      }
      await pause(2 * PAUSE_MS * random.next(), signal);
    }
  }

  /** Reads every key, including the retired ones, and writes a new one. */
  async #servesAgain(service: string): Promise<boolean> {
    const deadlineMs = systemClock.now() + RECOVERY_TIMEOUT_MS;
    const succeeds = async (op: HttpInput["op"], key: () => string): Promise<boolean> => {
      while ((await this.#send(service, `${service}.final`, op, key())) !== "done") {
        if (systemClock.now() > deadlineMs) return false;
        await pause(PAUSE_MS, new AbortController().signal);
      }
      return true;
    };
    for (const key of new Set(this.#history.operations.map(({ input }) => input.key))) {
      if (!(await succeeds("get", () => key))) return false;
    }
    return succeeds("put", () => `note-final-${this.#written}`);
  }

  #send(service: string, client: string, op: HttpInput["op"], key: string): Promise<HttpOutcome> {
    const url = `${this.#app!.url}/${service}/${key}`;
    const signal = AbortSignal.timeout(CLIENT_TIMEOUT_MS);
    if (op === "get")
      return this.#history.record(client, { op, key }, () => fetch(url, { signal }));
    const value = `${client}.${this.#written++}`;
    const headers = { "content-type": "application/json" };
    // Every other value is in the URL, because a proxy cannot repeat a request that streams a body.
    const inUrl = (): Promise<Response> =>
      fetch(`${url}?value=${value}`, { method: "PUT", signal });
    const inBody = (): Promise<Response> =>
      fetch(url, { method: "PUT", signal, headers, body: JSON.stringify(value) });
    return this.#history.record(client, { op, key, value }, this.#written % 2 ? inUrl : inBody);
  }
}
