import { CANCELLED, CONNREFUSED, NODATA, NOTFOUND, TIMEOUT } from "node:dns/promises";
import { describeValue } from "@quorate/runtime/options/internal";
import type { Endpoint } from "../endpoint.ts";
import type { DnsResolver, SrvRecord } from "./dns-resolver.ts";
import type { PollingOptions } from "./options.ts";
import { searchList, systemResolvConf } from "./search-list.ts";
import { snapshotOf } from "./snapshot.ts";

type RecordType = "a" | "aaaa" | "srv";

/** The result of a query for one record type. */
type QueryResult =
  | { readonly records: readonly (string | SrvRecord)[]; readonly error?: never }
  | { readonly records?: never; readonly error: Error };

/** The result of one poll. */
export interface Poll {
  /** Undefined if no name has records, in which case `error` is set. */
  readonly snapshot?: readonly Endpoint[];
  /** Also set if one record type failed and the other returned records. */
  readonly error?: Error | undefined;
}

/** Error codes which state that records do not exist. Other errors leave that unknown. */
const ABSENT: ReadonlySet<unknown> = new Set([NOTFOUND, NODATA]);

/** Error codes for an unreachable name server. Queries for other names would fail too. */
const UNREACHABLE: ReadonlySet<unknown> = new Set([CANCELLED, CONNREFUSED, TIMEOUT]);

/**
 * Queries the records of a name. It remembers the last records of each type, and continues to use
 * them while queries for that type fail.
 */
export class RecordPoller {
  readonly #resolver: DnsResolver;
  readonly #options: PollingOptions;
  readonly #types: readonly RecordType[];
  /** The name in the search list that most recently had records. */
  #name: string | undefined;
  /** The last known records, in the order of `#types`. */
  #lastRecords: readonly (readonly (string | SrvRecord)[])[] = [];

  constructor(resolver: DnsResolver, options: PollingOptions) {
    this.#resolver = resolver;
    this.#options = options;
    this.#types = options.records === "any" ? ["a", "aaaa"] : [options.records];
  }

  /**
   * Returns the records of the first name in the search list that has any. If the query for the
   * name that last had records fails, the search stops, because the next name may belong to a different
   * service. Never rejects.
   */
  async poll(): Promise<Poll> {
    let failure: Error | undefined;
    // Accepts the first response with an empty list, in case no later name has records.
    let empty: (() => Poll) | undefined;
    for (const name of searchList(this.#options.name, systemResolvConf())) {
      const results = await Promise.all(this.#types.map((type) => this.#query(type, name)));
      if (results.some(({ records = [] }) => records.length > 0))
        return this.#accept(name, results);
      if (results.some(({ records }) => records)) empty ??= () => this.#accept(name, results);
      for (const { error } of results) {
        if (!error) continue;
        if (UNREACHABLE.has(codeOf(error))) return { error };
        if (name === this.#name && !ABSENT.has(codeOf(error))) return { error };
        if (!failure || ABSENT.has(codeOf(failure))) failure = error;
      }
    }
    return empty ? empty() : { error: failure };
  }

  async #query(type: RecordType, name: string): Promise<QueryResult> {
    const resolver = this.#resolver;
    try {
      if (type === "srv") return { records: await resolver.resolveSrv(name) };
      return { records: await (type === "a" ? resolver.resolve4(name) : resolver.resolve6(name)) };
    } catch (error) {
      return {
        error:
          error instanceof Error ? error : new Error(`the resolver threw ${describeValue(error)}`),
      };
    }
  }

  #accept(name: string, results: readonly QueryResult[]): Poll {
    const before = name === this.#name ? this.#lastRecords : [];
    const failed = results.map(({ error }) => error !== undefined && !ABSENT.has(codeOf(error)));
    this.#name = name;
    this.#lastRecords = results.map(({ records = [] }, at) =>
      failed[at] ? (before[at] ?? []) : records,
    );
    return {
      snapshot: snapshotOf(this.#lastRecords.flat(), this.#options),
      error: results[failed.indexOf(true)]?.error,
    };
  }
}

function codeOf(error: Error): unknown {
  return (error as Error & { readonly code?: unknown }).code;
}
