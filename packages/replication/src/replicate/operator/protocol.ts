/**
 * The requests of `quorate-replicate`. Each uses one stream, on which either side sends a length, a
 * JSON header and, for a backup, the bytes of the file.
 */
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import type { Transport, TransportStream } from "@quorate/transport";
import { ChunkSource } from "../../chunk-source.ts";
import { isAddress } from "../../identity/member-address.ts";
import { validate } from "../../replication-error.ts";
import type { ReplicatedStatus } from "../api/replicated.ts";
import { POSITION_RULE } from "../entries/position.ts";
import type { ChangeNotice } from "../history/change.ts";
import type { Preview } from "./preview.ts";

export const OPERATOR_PROTOCOL = "quorate.replicate/operator";
/** The highest `limit` of a request. */
export const MAX_LIMIT = 100_000;
export const MAX_REQUEST_BYTES: number = 128 * 1024;
const MAX_RESPONSE_BYTES = 128 * 1024 * 1024;

type Nothing = Record<string, never>;

/** The arguments and the result of each operation. */
export interface Operations {
  /** One node's own state. The node that serves `status` requests it from the others. */
  report: [Nothing, NodeReport];
  status: [Nothing, ClusterReport];
  get: [{ path: readonly string[]; limit: number }, StateReport];
  getAt: [{ path: readonly string[]; limit: number; moment: Moment }, PastStateReport];
  history: [
    {
      since: Moment;
      untilMs?: number | undefined;
      path: readonly string[];
      action?: string | undefined;
      limit: number;
    },
    HistoryReport,
  ];
  /** The results are positions: that of the restored state, and that of the replaced one. */
  restoreAt: [{ moment: Moment; path: readonly string[] }, { restored: string; replaced: string }];
  remove: [{ address: string; force: boolean }, Nothing];
  promote: [{ address: string }, Nothing];
  transfer: [{ address?: string | undefined }, { leader: string | undefined }];
  timers: [{ prefix: string; failed?: boolean | undefined; limit: number }, TimerReport];
  timer: [{ change: "rerun" | "discard" | "cancel"; name: string }, { wasFound: boolean }];
  failedTimers: [{ change: "rerun" | "discard"; prefix: string }, { names: number }];
  /** The file follows the response. */
  backup: [Nothing, { bytes: number }];
  /** The file follows the request. */
  restore: [Nothing, Nothing];
  startEmpty: [Nothing, Nothing];
}

export type OperationName = keyof Operations;
export type ArgumentsOf<Name extends OperationName> = Operations[Name][0];
export type ResultOf<Name extends OperationName> = Operations[Name][1];

export interface NodeReport extends ReplicatedStatus {
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly codeVersion: number;
  readonly isCaughtUp: boolean;
  readonly problems: readonly string[];
}

/** Unknown values are null, so that the JSON output always has the same keys. */
export interface ClusterReport {
  readonly clusterId: string | null;
  readonly leader: string | null;
  /** Increases with each election. */
  readonly term: number;
  /** Whether there is a leader, and every member is caught up and reports no problem. */
  readonly isHealthy: boolean;
  readonly stateVersion: number;
  /** Null if the leader runs release 0.3.0. */
  readonly stateBytes: number | null;
  readonly quotaBytes: number | null;
  /** Null if the leader stores no history. The fields are those of `HistoryStatus`. */
  readonly history: { readonly sinceMs: number | null; readonly backupLagMs: number | null } | null;
  readonly members: readonly MemberReport[];
}

export interface MemberReport {
  readonly address: string;
  readonly role: "leader" | "voter" | "learner";
  /** `upgrading`: it cannot serve until the rollout of a new `version` continues. */
  readonly state: "ready" | "upgrading" | "not ready" | "down";
  /** The `version` option of the member's code. */
  readonly version: number | null;
  /** Its `build` option. Null also on release 0.3.0. */
  readonly build: string | null;
  /** Committed entries that the member has not applied or, if it is down, not stored. */
  readonly lag: number | null;
  readonly problems: readonly string[];
}

export interface StateReport extends Preview {
  readonly index: number | undefined;
  readonly version: number;
}

/** A time or a position. */
export interface Moment {
  readonly timeMs?: number | undefined;
  readonly position?: string | undefined;
  /** Whether the changes at that moment are left out. */
  readonly isBefore?: boolean | undefined;
}

export interface PastStateReport extends StateReport {
  readonly position: string;
  readonly atMs: number;
}

export interface HistoryReport {
  readonly changes: readonly HistoryRow[];
  /** The time at which the stored history starts, if earlier changes were requested. */
  readonly startMs: number | null;
  readonly isComplete: boolean;
}

export type HistoryRow =
  | ChangeNotice
  | {
      readonly kind: "action";
      readonly position: string;
      readonly atMs: number;
      readonly action: string;
      readonly args: Preview["value"];
      readonly timer: string | null;
      readonly writes: readonly WriteRow[];
      readonly moreWrites: number;
    };

/** Same as `DescribedWrite`, as JSON. */
export interface WriteRow {
  readonly path: readonly string[];
  readonly kind: "set" | "delete" | "splice";
  readonly at?: Preview["value"];
  readonly before?: Preview["value"];
  readonly value?: Preview["value"];
}

export interface TimerReport {
  /** The number of matching timers, including those beyond the limit. */
  readonly total: number;
  readonly timers: readonly {
    readonly name: string;
    readonly atMs: number;
    readonly action: string;
    readonly args: Preview["value"];
    readonly failure?: { readonly atMs: number; readonly error: string };
  }[];
}

const ADDRESS = { expected: "an address such as 127.0.0.1:7001", accepts: isAddress };
const LIMIT = required(is.integer({ min: 1, max: MAX_LIMIT }));
const PATH = required(is.arrayOf(is.string));
const MOMENT = required(
  is.options<Moment>({
    timeMs: is.integer({ min: 0 }),
    position: POSITION_RULE,
    isBefore: is.boolean,
  }),
);
const RULES: { [Name in OperationName]: OptionRules<ArgumentsOf<Name>> } = {
  report: {},
  status: {},
  get: { path: PATH, limit: LIMIT },
  getAt: { path: PATH, limit: LIMIT, moment: MOMENT },
  history: {
    since: MOMENT,
    untilMs: is.integer({ min: 0 }),
    path: PATH,
    action: is.string,
    limit: LIMIT,
  },
  restoreAt: { moment: MOMENT, path: PATH },
  remove: { address: required(ADDRESS), force: required(is.boolean) },
  promote: { address: required(ADDRESS) },
  transfer: { address: ADDRESS },
  timers: { prefix: required(is.string), failed: is.boolean, limit: LIMIT },
  timer: {
    change: required(is.oneOf("rerun", "discard", "cancel")),
    name: required(is.nonEmptyString),
  },
  failedTimers: { change: required(is.oneOf("rerun", "discard")), prefix: required(is.string) },
  backup: {},
  restore: {},
  startEmpty: {},
};

/** @throws {ReplicationError} `invalid-option`. */
export function checkRequest(header: unknown): [name: OperationName, args: object] {
  const { name, args } = Object(header) as { name: OperationName; args: object };
  validate.argument("the operation", name, is.oneOf(...Object.keys(RULES)));
  return [name, validate.options<object>(name, args, RULES[name])];
}

/** A failure of an operation. Its code is that of the node's error, `forbidden` or `not-found`. */
export class OperatorError extends Error {
  override readonly name = "OperatorError";
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

export async function writeHeader(stream: TransportStream, header: object): Promise<void> {
  const json = Buffer.from(JSON.stringify(header));
  const length = Buffer.alloc(4);
  length.writeUInt32LE(json.length);
  await stream.write(Buffer.concat([length, json]));
}

export async function readHeader(source: ChunkSource, maxBytes: number): Promise<unknown> {
  const length = Buffer.from(await source.take(4)).readUInt32LE();
  if (length > maxBytes)
    throw new OperatorError("too-large", `the message exceeds ${maxBytes} bytes`);
  return JSON.parse(Buffer.from(await source.take(length)).toString());
}

export interface CallOptions<Name extends OperationName> {
  /** Ends the call. */
  readonly signal: AbortSignal;
  /** Called before the request is sent. A call that fails earlier has had no effect. */
  readonly onSend?: () => void;
  readonly upload?: AsyncIterable<Uint8Array>;
  readonly download?: (chunks: AsyncIterable<Uint8Array>, result: ResultOf<Name>) => Promise<void>;
}

/** @throws {OperatorError} If the node reports a failure. Also the errors of the transport. */
export async function callOperation<Name extends OperationName>(
  transport: Transport,
  node: string,
  name: Name,
  args: ArgumentsOf<Name>,
  { signal, onSend, upload, download }: CallOptions<Name>,
): Promise<ResultOf<Name>> {
  const stream = await transport.openStream(node, OPERATOR_PROTOCOL, { signal });
  const send = async (): Promise<void> => {
    await writeHeader(stream, { name, args });
    for await (const chunk of upload ?? []) await stream.write(chunk);
    await stream.end();
  };
  try {
    onSend?.();
    const source = new ChunkSource(stream);
    // The node may reject the request before it has read the file.
    const receiving = readHeader(source, MAX_RESPONSE_BYTES);
    const response = await Promise.race([receiving, send().then(() => receiving)]);
    const { result, code, message } = Object(response) as Record<string, unknown>;
    if (typeof result !== "object" || !result)
      throw new OperatorError(String(code), String(message));
    await download?.(source.rest(), result as ResultOf<Name>);
    return result as ResultOf<Name>;
  } finally {
    stream.reset("the call has ended");
  }
}
