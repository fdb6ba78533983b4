import { pick, type Random } from "@quorate/runtime";
import type { SwarmContext } from "@quorate/simulation";
import type { History, KeyValueInput, KeyValueOutput } from "@quorate/simulation/checker";
import type { KeyRing } from "@quorate/test-kit/key-ring";
import type { RegisterNode, RegisterOutcome, Versioned } from "../src/register/index.ts";
import type { RegisterCoverage } from "./register-coverage.ts";

/** Longer than the nodes' own timeout. Needed because a crashed node never responds. */
const TIMEOUT_MS = 6_000;
const ENCODER = new TextEncoder();
const DECODER = new TextDecoder();

/** The state that all simulated users share. */
export interface RegisterUserWorld {
  readonly context: SwarmContext<RegisterNode>;
  readonly keys: KeyRing;
  readonly history: History<KeyValueInput, KeyValueOutput>;
  readonly cover: (name: RegisterCoverage) => void;
}

/** The outcome of a call, or undefined if the node never responded. */
type CallOutcome = RegisterOutcome<KeyValueOutput> | undefined;

/** A user that runs one operation at a time, each on a random node, and records the history. */
export class RegisterUser {
  readonly #name: string;
  readonly #world: RegisterUserWorld;
  readonly #random: Random;
  readonly #thinkMs: number;
  /** The last value that this user saw for each key, used in its compare-and-sets. */
  readonly #seen = new Map<string, string | null>();
  #written = 0;
  #incarnation = 0;
  #stopped = false;

  constructor(name: string, world: RegisterUserWorld, thinkMs: number) {
    this.#name = name;
    this.#world = world;
    this.#random = world.context.random.fork(name);
    this.#thinkMs = thinkMs;
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Runs until `stop` is called and the current operation has finished. */
  async run(): Promise<void> {
    const { world, nodes } = this.#world.context;
    while (!this.#stopped) {
      await world.sleep(2 * this.#thinkMs * this.#random.next());
      const running = nodes.filter(({ state }) => state === "running");
      if (running.length > 0)
        await this.execute(pick(this.#random, running).instance!, this.#randomInput());
    }
  }

  /** Runs one operation and returns whether it was committed. */
  async execute(node: RegisterNode, input: KeyValueInput): Promise<boolean> {
    const { history, keys, cover, context } = this.#world;
    const handle = history.invoke(`${this.#name}#${this.#incarnation}`, input);
    const response = await this.#withTimeout(perform(node, input));
    if (response?.kind === "committed") {
      history.complete(handle, response.result);
      context.operations++;
      this.#learn(input, response.result);
      return true;
    }
    if (response?.kind === "unknown" && response.reason === "lost-track") {
      cover("lost-track outcomes");
    }
    if (response?.kind === "rejected" || input.op === "get") {
      history.fail(handle);
      return false;
    }
    // The write may still take effect, concurrently with this user's next operation.
    this.#incarnation++;
    cover("unknown outcomes");
    if (keys.noteUnknown(input.key)) cover("keys retired");
    return false;
  }

  #randomInput(): KeyValueInput {
    const key = pick(this.#random, this.#world.keys.names);
    const dice = this.#random.next();
    const value = `${this.#name}.${this.#written++};`;
    if (dice < 0.35) return { op: "get", key };
    if (dice < 0.55) return { op: "append", key, value };
    if (dice < 0.7) return { op: "put", key, value };
    if (dice < 0.85) return { op: "delete", key };
    const expected = this.#seen.get(key) ?? null;
    return { op: "compareAndSet", key, value: { expected, update: value } };
  }

  #learn(input: KeyValueInput, output: KeyValueOutput): void {
    const { cover } = this.#world;
    const { key } = input;
    switch (input.op) {
      case "get":
        cover("reads");
        return void this.#seen.set(key, output as string | null);
      case "append":
        cover("updates");
        return void this.#seen.set(key, output as string);
      case "put":
        return void this.#seen.set(key, input.value);
      case "delete":
        cover("deletes");
        return void this.#seen.set(key, null);
      case "compareAndSet":
        cover(output === true ? "compare-and-sets that changed" : "compare-and-sets that failed");
        if (output === true) this.#seen.set(key, input.value.update);
    }
  }

  #withTimeout(outcome: Promise<CallOutcome>): Promise<CallOutcome> {
    const { clock } = this.#world.context.world;
    return new Promise((resolve, reject) => {
      const timer = clock.setTimer(TIMEOUT_MS, () => resolve(undefined));
      const end = (): void => timer.cancel();
      outcome.then(
        (response) => (end(), resolve(response)),
        (error: unknown) => (end(), reject(error)),
      );
    });
  }
}

async function perform(node: RegisterNode, input: KeyValueInput): Promise<CallOutcome> {
  const { key } = input;
  switch (input.op) {
    case "get":
      return mapResult(await node.get(key), textOf);
    case "put":
      return mapResult(await node.set(key, ENCODER.encode(input.value)), () => true);
    case "append":
      return mapResult(await node.update(key, appending(input.value)), textOf);
    case "delete":
      return mapResult(await node.delete(key), (existed) => existed);
    case "compareAndSet": {
      const { expected, update } = input.value;
      const value = expected === null ? undefined : ENCODER.encode(expected);
      const compared = await node.compareAndSet(key, { value }, ENCODER.encode(update));
      return mapResult(compared, ({ matched }) => matched);
    }
  }
}

function appending(more: string): (current: Uint8Array | undefined) => Uint8Array {
  return (current) => ENCODER.encode((current ? DECODER.decode(current) : "") + more);
}

function textOf(found: Versioned | undefined): string | null {
  return found ? DECODER.decode(found.value) : null;
}

function mapResult<R>(
  outcome: RegisterOutcome<R>,
  output: (result: R) => KeyValueOutput,
): RegisterOutcome<KeyValueOutput> {
  if (outcome.kind !== "committed") return outcome;
  return { kind: "committed", result: output(outcome.result) };
}
