import { type Clock, pause, systemClock } from "@quorate/runtime";
import { brandError, QuorateError } from "@quorate/runtime/errors";
import { type Transport, TransportError } from "@quorate/transport";
import { decode, encode } from "./codec.ts";
import { contextOf, merged, NOTHING, type Sibling, type Versions } from "./core/versions.ts";
import { type GetAnswer, protocolOf, type Request, type WriteAnswer } from "./protocol.ts";

export interface LeaderlessClientOptions {
  /** The names of all nodes; the first ones are asked first. A function where nodes come and go. */
  readonly nodes: readonly string[] | (() => readonly string[]);
  /** As of the nodes. @default "store" */
  readonly name?: string;
  /** How many nodes a read hears, and a write is on, unless a call says otherwise. @default a majority */
  readonly copies?: number;
  /** Milliseconds that a call may take. @default 2_000 */
  readonly timeoutMs?: number;
  /** Makes one value of several that were written without knowing of each other. @default all are given */
  readonly resolve?: (values: readonly Uint8Array[]) => Uint8Array;
}

export interface CallOptions {
  /** How many nodes: with few it is quick and nearly always possible, with many few are missed. */
  readonly copies?: number;
}

/** What a key holds. */
export interface Found {
  /** Usually one; none when it is not there; several when some wrote without knowing of each other. */
  readonly values: readonly Uint8Array[];
  /** For the write that replaces them. */
  readonly context: string;
}

/**
 * How a write ended.
 *
 * - `written`: it is on the disks of as many nodes as were asked for.
 * - `unknown`: on some, or none; those will tell the others, if they have it.
 * - `rejected`: on none, and it will not be.
 */
export type Written =
  | { readonly kind: "written" | "unknown"; readonly copies: number }
  | { readonly kind: "rejected"; readonly reason: "full" | "too-large" | "unavailable" };

/** No node, or too few, answered a read in time. */
export class UnavailableError extends QuorateError<"unavailable"> {
  static {
    brandError(this, "UnavailableError");
  }

  override readonly name = "UnavailableError";

  constructor(message = "", options?: ErrorOptions) {
    super("unavailable", message, options);
  }
}

/** Surely, no node has got the request. */
const NOT_SENT: readonly string[] = ["unreachable", "refused", "no-handler", "overloaded"];

export function createLeaderlessClient(
  options: LeaderlessClientOptions,
  dependencies: { readonly transport: Transport; readonly clock?: Clock },
): LeaderlessClient {
  return new LeaderlessClient(options, dependencies);
}

export class LeaderlessClient {
  readonly #options: LeaderlessClientOptions & { readonly timeoutMs: number };
  readonly #transport: Transport;
  readonly #clock: Clock;
  /** Who did not answer when it was asked last: writes go to the others first. */
  readonly #silent = new Set<string>();

  constructor(
    options: LeaderlessClientOptions,
    { transport, clock = systemClock }: { readonly transport: Transport; readonly clock?: Clock },
  ) {
    this.#options = { timeoutMs: 2_000, ...options };
    this.#transport = transport;
    this.#clock = clock;
  }

  /**
   * What the nodes that answer have together. Those that lack some of it are told.
   *
   * @throws {UnavailableError}
   */
  async get(key: string, { copies = this.#copies }: CallOptions = {}): Promise<Found> {
    const { timeoutMs } = this.#options;
    const answers: (readonly [node: string, versions: Versions])[] = [];
    let enough = (): void => {};
    const heard = new Promise<void>((resolve) => (enough = resolve));
    const asked = this.#nodes.map(async (node) => {
      const found = await this.#ask<GetAnswer>(node, { kind: "get", key }).catch(() => undefined);
      if (found) answers.push([node, found]);
      if (answers.length >= copies) enough();
    });
    await pause(this.#clock, timeoutMs, [], Promise.race([heard, Promise.all(asked)]));
    if (answers.length < copies) {
      throw new UnavailableError(`${answers.length} of ${copies} nodes answered in time`);
    }
    const all = answers.reduce((sum, [, each]) => merged(sum, each), NOTHING);
    for (const [node, { siblings }] of answers) {
      if (isSame(siblings, all.siblings)) continue;
      const changes = [{ key, dots: [], versions: all }];
      this.#ask(node, { kind: "take", changes }).catch(() => {});
    }
    const context = JSON.stringify(contextOf(all.siblings));
    const values = all.siblings.map(({ value }) => value);
    const { resolve } = this.#options;
    return { values: resolve && values.length > 1 ? [resolve(values)] : values, context };
  }

  /**
   * Writes a value, in place of those whose `context` is given. Without one, what is there stays beside it.
   *
   * @param options.context of `get`
   */
  put(
    key: string,
    value: Uint8Array | string,
    options: CallOptions & { readonly context?: string } = {},
  ): Promise<Written> {
    return this.#write(key, typeof value === "string" ? Buffer.from(value) : value, options);
  }

  /** Deletes the values whose `context` is given; what somebody writes meanwhile stays. */
  delete(key: string, options: CallOptions & { readonly context: string }): Promise<Written> {
    return this.#write(key, undefined, options);
  }

  get #nodes(): readonly string[] {
    const { nodes } = this.#options;
    return typeof nodes === "function" ? nodes() : nodes;
  }

  get #copies(): number {
    return this.#options.copies ?? Math.floor(this.#nodes.length / 2) + 1;
  }

  async #write(
    key: string,
    value: Uint8Array | undefined,
    { context = "{}", copies = this.#copies }: CallOptions & { readonly context?: string },
  ): Promise<Written> {
    const { timeoutMs } = this.#options;
    const request: Request = {
      ...{ kind: "write", key, context: JSON.parse(context), copies, timeoutMs },
      ...(value && { value }),
    };
    const isSilent = (node: string): number => Number(this.#silent.has(node));
    for (const node of this.#nodes.toSorted((a, b) => isSilent(a) - isSilent(b))) {
      try {
        const answer = await this.#ask<WriteAnswer>(node, request, 2 * timeoutMs);
        if (answer.kind === "full") return { kind: "rejected", reason: "full" };
        return { kind: answer.copies >= copies ? "written" : "unknown", copies: answer.copies };
      } catch (error) {
        const code = error instanceof TransportError ? error.code : undefined;
        if (code === "too-large") return { kind: "rejected", reason: code };
        if (!NOT_SENT.some((each) => each === code)) return { kind: "unknown", copies: 0 };
      }
    }
    return { kind: "rejected", reason: "unavailable" };
  }

  async #ask<Answer>(
    node: string,
    request: Request,
    timeoutMs: number = this.#options.timeoutMs,
  ): Promise<Answer> {
    const protocol = protocolOf(this.#options.name);
    try {
      const answer = await this.#transport.request(node, protocol, encode(request), { timeoutMs });
      this.#silent.delete(node);
      return decode(answer) as Answer;
    } catch (error) {
      this.#silent.add(node);
      throw error;
    }
  }
}

function isSame(one: readonly Sibling[], other: readonly Sibling[]): boolean {
  const text = (siblings: readonly Sibling[]) => siblings.map(({ dot }) => dot.join()).toSorted();
  return text(one).join(" ") === text(other).join(" ");
}
