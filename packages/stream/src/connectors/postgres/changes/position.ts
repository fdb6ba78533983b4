import { StreamError } from "../../../base/stream-error.ts";

/** The properties of a table that must stay the same for its changes to be complete. */
export interface TrackedTable {
  /** The name in the `tables` option. */
  readonly name: string;
  readonly oid: number;
  /** Identifies its entry in the publication. Publishing it again gives another value. */
  readonly membership: string | null;
  /** The columns of the primary key at the first start. */
  readonly key: readonly string[];
  /** Type OIDs by column name. */
  readonly types: Readonly<Record<string, number>>;
}

/** The catalog entries of a table that change when its rows change without a message. */
export interface TableStorage {
  readonly oid: number;
  /** The transaction that last altered each column, by name. */
  readonly columns: Readonly<Record<string, string>> | null;
  /** The `attnum` of each column, which differs for another column that takes its name. */
  readonly numbers?: Readonly<Record<string, number>> | null;
  /** The type, modifier and default's OID of each column. `ALTER TYPE` replaces the default. */
  readonly types?: Readonly<Record<string, string>> | null;
  /** Whether each column is `NOT NULL`, and a hash of its default. */
  readonly rules?: Readonly<Record<string, string>> | null;
  /** The enum labels that each column can contain, by their OIDs. */
  readonly labels?: Readonly<Record<string, Readonly<Record<string, string>>>> | null;
  /** The columns whose default for older rows is in the catalog, until a rewrite stores it. */
  readonly filled?: readonly string[];
  /** The partitions that hold rows, or the table itself, by OID. */
  readonly leaves: Readonly<Record<string, Leaf>>;
}

interface Leaf {
  readonly name: string;
  /** Its file node. `TRUNCATE` and `VACUUM FULL` both change it. */
  readonly file: string;
  /** Whether it has a row estimate, which `TRUNCATE` removes and `VACUUM FULL` sets. */
  readonly isCounted: boolean;
}

/** The position of `postgresChanges`. Checkpoints store it. */
export interface ChangesPosition {
  readonly slot: string;
  readonly isTemporary: boolean;
  /** The server's system ID and timeline. */
  readonly history: string;
  readonly tables: readonly TrackedTable[];
  /** As of the last poll that left no rows to send again, which can be later than `lsn`. */
  readonly storage?: readonly TableStorage[];
  /** Every transaction whose commit record starts before this LSN has been delivered. */
  readonly lsn: string;
  /** The last transaction that was delivered, at least in part. */
  readonly last?: {
    /** The start of its commit record. */
    readonly lsn: string;
    readonly timeUs: number;
    /** The number of its change messages that were delivered. Their own LSNs are not unique. */
    readonly messages: number;
  };
}

export function parseLsn(text: string): bigint {
  const [high, low] = text.split("/");
  return (BigInt(`0x${high}`) << 32n) | BigInt(`0x${low}`);
}

export function formatLsn(lsn: bigint): string {
  return `${(lsn >> 32n).toString(16)}/${(lsn & 0xffff_ffffn).toString(16)}`.toUpperCase();
}

export const START_OVER =
  "To read the tables again, clear the pipeline's output, call dropPostgresSlot and start without its checkpoints";

export function positionLost(slot: string, reason: string): StreamError {
  const message = `cannot continue from the replication slot ${slot}: ${reason}`;
  return new StreamError("position-lost", message);
}

/** Called with a command for which PostgreSQL has sent no changes. It may throw. */
export type OnMissed = (table: string, command: string) => void;

/** Adds the remedy for a pipeline that has lost its position. Views recover by themselves. */
export function withStartOver(error: StreamError): StreamError {
  if (error.code !== "position-lost") return error;
  return new StreamError(error.code, `${error.message}. ${START_OVER}`);
}
