import type { Channel } from "../channels/channel.ts";
import type { Deferral, Deferred } from "../channels/deferred.ts";
import type { Flow } from "../channels/flow.ts";
import type { OutputTag } from "../channels/output-tag.ts";
import type { StateMigrations } from "../state/migrations.ts";
import type { Key } from "../state/key-groups.ts";
import type {
  LayerPieces,
  OperatorLayer,
  PieceLimits,
  StateCodec,
  StoredOperatorLayer,
} from "../state/layer.ts";
import type { Filling, PagedRows } from "../state/row-store.ts";
import type { ProcessingTime } from "../time/ticked-time.ts";

/** The size of an operator's state in one subtask. */
export interface StateSize {
  /** Number of keys that have state or timers. */
  readonly rows: number;
  /** Number of those keys whose state is in memory. */
  readonly rowsInMemory: number;
  readonly timers: number;
}

/** The services that a job provides to a running operator. */
export interface OperatorContext {
  /** The operator's ID. It is unique in the pipeline, and identifies the state in checkpoints. */
  readonly id: string;
  /**
   * False if the ID was generated from the kind and position of the operator. Another version of
   * the program may give such an ID to a different operator.
   */
  readonly isNamed: boolean;
  /** Whether the operator runs a process function of the user, and not a built-in one. */
  readonly isUserFunction: boolean;
  readonly subtask: number;
  readonly subtasks: number;
  /** Number of groups that keys are hashed into, which is also the maximum parallelism. */
  readonly keyGroups: number;
  readonly codec: StateCodec;
  /** Limits how much state is encoded in one step. */
  readonly pieces?: PieceLimits;
  /** Whether layers are written to a changelog. */
  readonly isLogged?: boolean;
  readonly processingTime: ProcessingTime;
  /**
   * This operator's checkpoint layers, oldest first; empty at a fresh start. They hold the key
   * groups of this subtask, and the unkeyed state of all previous subtasks.
   */
  readonly restored: readonly StoredOperatorLayer[];
  /** Checkpointed watermarks at or beyond this time are not restored. May be `Infinity`. */
  readonly horizonMs: number;
  /** For a source, whether its end closes the windows that it feeds. */
  readonly closesWindows: boolean;
  /** For the first source, returns more fields to store with its state. */
  readonly facts?: (() => object) | undefined;
  /** Whether stored states that the operator no longer declares may be discarded. */
  readonly mayDropState: boolean;
  /**
   * Registers restore work that must finish before the first record. It throws the
   * operator's restore errors.
   */
  restoring(filling: Filling): void;
  /** Opens the operator's rows, if a state backend stores them on disk. Call it only once. */
  readonly pagedRows?: <K extends Key>() => PagedRows<K>;
  /** Migrations for states whose values had another shape in an earlier program version. */
  readonly migrations: StateMigrations;
  /**
   * Adds the operator's state to a checkpoint. Call it before forwarding the barrier, with this
   * subtask's unkeyed state as the only entry of `own`.
   */
  keep(checkpointId: number, layer: OperatorLayer): void;
  /**
   * Same as `keep`, for a layer that is encoded in pieces between the following batches. `rows` is
   * notified when the checkpoint has been stored.
   */
  keepPieces(
    checkpointId: number,
    pieces: LayerPieces,
    rows?: Pick<PagedRows<never>, "kept">,
  ): void;
  /** Counts a late record. It also counts as dropped, unless `tag` has a reader. */
  countLate(watermarkMs: number, tag?: OutputTag<unknown>): void;
  /** Whether any node reads this side output. */
  isRead(tag: OutputTag<unknown>): boolean;
  /** Registers an operator that emits records asynchronously. Call it once, at the start. */
  defer(deferred: Deferred): Deferral;
  /** Backpressure on this operator. While it is blocked, due timers should wait. */
  readonly flow: Flow;
  /**
   * Reports that backpressure paused the operator while it fired timers. It then receives only
   * ticks. `resume` is called whenever there is capacity, until it returns true.
   */
  stop(resume: () => boolean): void;
  /** Registers the function that measures the state for metrics. It runs between records. */
  observe(measure: () => StateSize): void;
  /** Returns the channel of a side output. Control events reach it through the main output. */
  sideOutput<T>(tag: OutputTag<T>): Channel<T>;
}
