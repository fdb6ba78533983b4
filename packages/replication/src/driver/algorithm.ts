import type { Clock, Random } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import type { LogPosition } from "../core/entry.ts";
import type { StateMachine } from "../state-machine.ts";
import type { FirstStart } from "../identity/admission.ts";
import type { MessageCodec } from "./consensus-core.ts";
import type { FailureDetector } from "./failure-detector.ts";
import type { LogStorage, StoredLog } from "./log-storage.ts";
import type { SharedTicker } from "./shared-ticker.ts";
import type { Stalls } from "./stalls.ts";

/** The collaborators of a `DrivenLog`. */
export interface DriverDependencies<S extends StateMachine, Recovered, Write, Proof> {
  /** Provides this node's name. Start it before the node, and stop it after the node. */
  readonly transport: Transport;
  readonly machine: S;
  readonly storage: LogStorage<Recovered, Write, Proof>;
  readonly clock: Clock;
  readonly random: Random;
  /** The failure detector of this process. Without one, the node never becomes quiescent. */
  readonly failureDetector?: Pick<FailureDetector, "watch"> | undefined;
  /** The ticker of this process. Without one, the node has its own timer. */
  readonly ticker?: SharedTicker | undefined;
}

/** Describes a consensus algorithm to the driver. */
export interface Algorithm<Recovered, Core, Message, Status> {
  /** Used in the names of transport protocols and diagnostics channels. */
  readonly name: string;
  readonly codec: MessageCodec<Message>;
  /** Enables the detection of lost data, for an algorithm whose messages cannot detect it. */
  readonly firstStart?: FirstStart<Recovered>;
  /** Returns the current voters, which may differ from the initial ones. */
  readonly votersOf?: (core: Core) => readonly string[];
  /** Returns the position of the configuration that `votersOf` reads. */
  readonly configuredAt?: (core: Core) => LogPosition;
  /** Returns a voter's storage ID, if the configuration holds it. @internal */
  readonly pinnedStorageId?: (core: Core, node: string) => number | undefined;
  /**
   * Lets a node that lost its data continue without a vote. If absent, it stops with `data-lost`.
   */
  readonly withoutVote?: (core: Core) => void;
  /** Whether followers honor the election delay that a `ReadLease` relies on. */
  readonly hasLeases?: boolean;
  /** Returns the stored log, which may hold entries that a durable state machine is missing. */
  readonly logOf?: (recovered: Recovered) => StoredLog;
  /**
   * `random` is a stream for this member only. It repeats across restarts, so do not use it for
   * IDs. `joinedAt` returns what the voters reported as `configuredAt` when this node joined.
   */
  createCore(recovered: Recovered, random: Random, joinedAt: () => LogPosition): Core;
  status(core: Core, appliedIndex: number): Status;
  /** Returns the status of a node that is not running. */
  stoppedStatus(): Status;
  /** Returns human-readable reasons why this node cannot make progress. */
  explain(
    core: Core,
    standing: { readonly status: Status; readonly isRestoring: boolean; readonly stalls: Stalls },
  ): string[];
}
