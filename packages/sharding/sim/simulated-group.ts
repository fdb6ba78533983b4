import {
  decodeResult,
  encodeCommand,
  KvError,
  KvStateMachine,
  type KvWatch,
  type Operation,
  type OperationResult,
  type WatchBatch,
} from "@quorate/kv";
import type { SimulatedLink } from "@quorate/test-kit/simulated-link";
import type { GroupKv } from "../src/index.ts";

/** Of a read with a limit: so a few keys are several pages, and change between them. */
const MAX_PAGE_KEYS = 2;

/** A group without its replicas: its store does one command after the other, as a log has it. */
export class SimulatedGroup {
  readonly machine: KvStateMachine = new KvStateMachine();
  readonly #changes: WatchBatch[] = [];
  readonly #wrote: () => void;
  #index = 0;

  /** @param wrote called after each write */
  constructor(wrote: () => void) {
    this.#wrote = wrote;
    this.machine.listen({
      committed: (revision, entries) => {
        const events = entries.map((entry) => ({
          kind: entry.version === 0 ? ("delete" as const) : ("put" as const),
          kv: {
            ...entry,
            key: Buffer.from(entry.key, "latin1"),
            value: Buffer.from(entry.value, "latin1"),
          },
          prevKv: undefined,
        }));
        this.#changes.push({ revision, events, isFragment: false });
      },
    });
  }

  /** As a process has it whose calls go over this link. */
  client(link: SimulatedLink): GroupKv {
    const read = async (operation: Operation): Promise<OperationResult> => {
      const command = encodeCommand(operation);
      const result = await link
        .call(() => decodeResult(this.machine.query(command)))
        .catch(() => undefined);
      if (!result) throw new KvError("unavailable", "no node answered the read in time");
      if (result.kind === "refused") throw new KvError(result.code, "the read was refused");
      return result as OperationResult;
    };
    return {
      range: async (keys, options = {}) => {
        const limit = Math.min(options.limit ?? 0, MAX_PAGE_KEYS);
        return (await read({ kind: "range", ...keys, ...options, limit })) as never;
      },
      read: async (transaction) => (await read({ kind: "transaction", ...transaction })) as never,
      transaction: async (transaction) => {
        const command = encodeCommand({ kind: "transaction", ...transaction });
        const result = await link.call(() => this.#apply(command)).catch(() => undefined);
        if (!result) return { kind: "unknown", reason: "timeout" };
        if (result.kind !== "transaction") throw new Error(`a store answered ${result.kind}`);
        return { kind: "committed", index: this.#index, result };
      },
      watch: (_keys, { startRevision = 0 } = {}) => this.#watch(link, startRevision),
    };
  }

  #apply(command: Uint8Array): ReturnType<typeof decodeResult> {
    const [result] = this.machine.apply([{ index: ++this.#index, command }]);
    this.#wrote();
    return decodeResult(result!);
  }

  #watch(link: SimulatedLink, startRevision: number): KvWatch {
    let at = this.#changes.findIndex(({ revision }) => revision >= startRevision);
    if (at < 0) at = this.#changes.length;
    let isOver = false;
    const next = async (): Promise<IteratorResult<WatchBatch>> => {
      for (;;) {
        await link.pass();
        if (isOver) return { value: undefined, done: true };
        const value = this.#changes[at];
        if (value) return (at++, { value, done: false });
      }
    };
    const end = async () => ((isOver = true), { value: undefined, done: true } as const);
    const watch = { next, return: end, [Symbol.asyncIterator]: () => watch };
    return watch as unknown as KvWatch;
  }
}
