/** How the time of a write divides, in ms. A phase is absent if the write did not complete it. */
export interface WritePhases {
  /** Until the write left for the disk and the other nodes. */
  queueMs?: number;
  /** From then until it was committed. */
  replicationMs?: number;
  /** From then until this node had applied it. */
  applyMs?: number;
}

/**
 * The details of each kind of operation. The operation `NAME` is published on the `tracingChannel`
 * `quorate:NAME`. Fields that are not `readonly` are set before the operation ends.
 */
export interface OperationDetails {
  "transport:request": { readonly peer: string; readonly protocol: string };
  "transport:handle": { readonly peer: string; readonly protocol: string };
  /** A call of `propose` on a Raft or Paxos log. */
  "log:write": WritePhases & {
    readonly node: string;
    readonly group: string | undefined;
    /** Set if this node is not the leader, so that the caller must try another. */
    isRedirected?: boolean;
  };
  /** A call of an action of `replicate()`. */
  "replicate:call": WritePhases & { readonly action: string };
  /** A node's attempt to commit and run an action that a client of `connect()` has called. */
  "replicate:serve": WritePhases & { readonly action: string };
  /** A query of a client of `connect()`. */
  "replicate:query": {
    readonly query: string;
    /** Set if the caller aborted the query. */
    isCancelled?: boolean;
  };
  "kv:call": {
    /** Such as `put`, `range` or `transaction`. */
    readonly operation: string;
    readonly store: string | undefined;
    readonly key: string | Uint8Array | undefined;
    /** Set if the caller aborted a read. */
    isCancelled?: boolean;
  };
  "lock:wait": {
    /** For `mutexes`, the first name in sorted order. */
    readonly name: string;
    /** `mutex`, `mutexes`, `read`, `write`, `semaphore`, `election`, `barrier` or `once`. */
    readonly kind: string;
    /** Set if a call that does not wait, such as `tryAcquire`, found the lock taken. */
    isBusy?: boolean;
  };
  "lock:hold": { readonly name: string; readonly kind: string };
  "balancer:attempt": {
    readonly endpoint: string;
    readonly host: string;
    readonly port: number;
    /** Counts from 1. */
    readonly attempt: number;
    readonly isHedge: boolean;
    /** Set if the caller aborted the attempt or another attempt won. */
    isCancelled?: boolean;
  };
  /** An HTTP request that a cluster's gateway or service receives. */
  "http:request": {
    readonly method: string;
    readonly scheme: string;
    /** Without the query. */
    readonly path: string;
    /** The kind of process that received the request. */
    readonly role?: "gateway" | "service";
    /** The service that handles the request, or to which the gateway forwards it. */
    readonly service?: string | undefined;
    /** A template such as `/orders/:id`, if it is known. */
    route?: string;
    status?: number;
  };
  "queue:publish": {
    readonly topic: string;
    readonly key: string | Uint8Array | undefined;
    readonly jobId?: string | undefined;
    /** Number of messages. */
    readonly count: number;
  };
  /** One attempt of a job. */
  "queue:job": {
    readonly topic: string;
    readonly group: string;
    readonly key: string | Uint8Array | undefined;
    readonly jobId?: string | undefined;
    readonly partition: number;
    readonly offset: number;
    /** Counts from 1. */
    readonly attempt: number;
  };
  /** A transaction, with all its attempts. */
  "transaction:run": { attempts?: number };
  /** One execution of a saga in this process, from its start or from where it resumes. */
  "saga:run": { readonly saga: string; readonly id: string };
  /** One attempt of a step or of its compensation. */
  "saga:step": {
    readonly saga: string;
    readonly id: string;
    readonly step: string;
    readonly isCompensation: boolean;
    /** Counts from 1. */
    readonly attempt: number;
  };
  "mapreduce:job": { readonly job: string };
  /** One attempt of a task. */
  "mapreduce:task": {
    readonly job: string;
    /** Such as `map` or `reduce`. */
    readonly phase: string;
    readonly task: number;
    /** Counts from 1. */
    readonly attempt: number;
    readonly worker: string | undefined;
  };
  "stream:checkpoint": { readonly id: number };
}

/** A trace context in the form in which it crosses processes, such as `{ traceparent }`. */
export type TraceHeaders = Readonly<Record<string, string>>;

/** The message on the channel `quorate:context`, and part of every operation. */
export interface ContextChange {
  /**
   * Set if the work has a cause outside the current async context: the headers that it arrived
   * with, which are empty if it belongs to no trace.
   */
  readonly receivedHeaders?: TraceHeaders | undefined;
  /** A subscriber may set this at the start. The work then runs inside this function. */
  scope?: <T>(work: () => T) => T;
}

/** The message of all events of one operation. */
export interface Operation<Details> extends ContextChange {
  readonly details: Details;
  /** A subscriber may set this at the start. It is sent to the process that continues the work. */
  headers?: TraceHeaders;
  /** Set if the operation failed without an exception, for example to `unavailable`. */
  failure?: string | undefined;
  /** Set if the operation threw. */
  error?: unknown;
}
