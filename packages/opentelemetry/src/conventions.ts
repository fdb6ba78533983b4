/**
 * How each operation appears in OpenTelemetry. Names follow the semantic conventions for RPC,
 * databases, HTTP and messaging where those apply, and otherwise start with `quorate.`.
 */
import { type Attributes, SpanKind } from "@opentelemetry/api";
import type { OperationDetails, WritePhases } from "@quorate/runtime/tracing";

export interface Convention<Details> {
  readonly kind: SpanKind;
  readonly name: (details: Details) => string;
  readonly metric: readonly [name: string, description: string];
  /** For the span and the metric, so each has few distinct values. */
  readonly attributes: (details: Details) => Attributes;
  readonly spanAttributes?: (details: Details) => Attributes;
  /** Overrides that apply unless `instrument` is called with `lowCardinality: false`. */
  readonly lowCardinality?: Partial<Pick<Convention<Details>, "name" | "attributes">>;
  /** Recorded only with `recordKeys`. */
  readonly keys?: (details: Details) => Attributes;
  /** Gets a span even without a parent. */
  readonly startsTraces?: true;
  /** The operation continues in another process, so its headers carry the trace context. */
  readonly propagates?: true;
  /** Starts its own trace, with a link to its cause. */
  readonly linksToCause?: true;
  /** Another instrumentation may have started a server span for it. */
  readonly mayBeInstrumented?: true;
}

/** Keys are cut to this length. */
const MAX_KEY_LENGTH = 256;
const HTTP_METHODS = new Set(
  "CONNECT DELETE GET HEAD OPTIONS PATCH POST PUT QUERY TRACE".split(" "),
);
/** The `@GROUP` of a log or a store, or the `/NAME` of a Synod or a register. There may be thousands. */
const GROUP_IN_PROTOCOL =
  /(?<=^quorate[/.][^@]*)@[^/]+|(?<=^quorate\/paxos(?:\/register)?)\/[^/]+(?=\/(?:admission|members)$)/;
const RPC_WITHOUT_GROUP: Pick<Convention<{ readonly protocol: string }>, "name" | "attributes"> = {
  name: ({ protocol }) => methodOf(protocol),
  attributes: ({ protocol }) => rpc({ protocol: methodOf(protocol) }),
};
const decoder = new TextDecoder();

export const CONVENTIONS: {
  readonly [Name in keyof OperationDetails]: Convention<OperationDetails[Name]>;
} = {
  "transport:request": {
    kind: SpanKind.CLIENT,
    name: ({ protocol }) => protocol,
    metric: ["rpc.client.call.duration", "Duration of a transport request."],
    attributes: rpc,
    spanAttributes: peerAndGroup,
    lowCardinality: RPC_WITHOUT_GROUP,
    propagates: true,
  },
  "transport:handle": {
    kind: SpanKind.SERVER,
    name: ({ protocol }) => protocol,
    metric: ["rpc.server.call.duration", "Time spent handling a transport request."],
    attributes: rpc,
    spanAttributes: peerAndGroup,
    lowCardinality: RPC_WITHOUT_GROUP,
  },
  "log:write": {
    kind: SpanKind.INTERNAL,
    name: () => "log write",
    metric: ["quorate.log.write.duration", "Time from a proposal until its outcome."],
    attributes: ({ isRedirected }) => ({ "quorate.write.is_redirected": isRedirected }),
    spanAttributes: (write) => ({
      "quorate.node": write.node,
      "quorate.log.group": write.group,
      ...phases(write),
    }),
  },
  "replicate:call": {
    kind: SpanKind.INTERNAL,
    name: ({ action }) => `action ${action}`,
    metric: ["quorate.replicate.call.duration", "Duration of a call of a replicated action."],
    attributes: ({ action }) => ({ "quorate.action": action }),
    spanAttributes: phases,
    propagates: true,
  },
  "replicate:serve": {
    kind: SpanKind.SERVER,
    name: ({ action }) => `serve ${action}`,
    metric: ["quorate.replicate.serve.duration", "Time that a node spent on a client's action."],
    attributes: ({ action }) => ({ "quorate.action": action }),
    spanAttributes: phases,
  },
  "replicate:query": {
    kind: SpanKind.INTERNAL,
    name: ({ query }) => `query ${query}`,
    metric: ["quorate.replicate.query.duration", "Duration of a client's query."],
    attributes: ({ query, isCancelled }) => ({
      "quorate.query": query,
      "quorate.is_cancelled": isCancelled,
    }),
  },
  "kv:call": {
    kind: SpanKind.CLIENT,
    name: ({ operation, store }) => (store === undefined ? operation : `${operation} ${store}`),
    metric: ["db.client.operation.duration", "Duration of a call of a key-value store."],
    attributes: ({ operation, store, isCancelled }) => ({
      "db.system.name": "quorate",
      "db.operation.name": operation,
      "db.namespace": store,
      "quorate.is_cancelled": isCancelled,
    }),
    keys: ({ key }) => ({ "quorate.key": keyText(key) }),
    propagates: true,
  },
  "lock:wait": {
    kind: SpanKind.INTERNAL,
    name: ({ kind }) => `wait for ${kind}`,
    metric: ["quorate.lock.wait.duration", "Time spent waiting for a lock."],
    attributes: ({ kind, isBusy }) => ({
      "quorate.lock.kind": kind,
      "quorate.lock.is_busy": isBusy,
    }),
    keys: ({ name }) => ({ "quorate.lock.name": keyText(name) }),
  },
  "lock:hold": {
    kind: SpanKind.INTERNAL,
    name: ({ kind }) => `hold ${kind}`,
    metric: ["quorate.lock.hold.duration", "Time for which a lock was held."],
    attributes: ({ kind }) => ({ "quorate.lock.kind": kind }),
    keys: ({ name }) => ({ "quorate.lock.name": keyText(name) }),
  },
  "balancer:attempt": {
    kind: SpanKind.CLIENT,
    name: () => "balancer attempt",
    metric: ["quorate.balancer.attempt.duration", "Duration of one attempt on an endpoint."],
    attributes: ({ isHedge, isCancelled }) => ({
      "quorate.balancer.is_hedge": isHedge,
      "quorate.is_cancelled": isCancelled,
    }),
    spanAttributes: ({ endpoint, host, port, attempt }) => ({
      "server.address": host,
      "server.port": port,
      "quorate.balancer.endpoint": endpoint,
      "quorate.attempt": attempt,
    }),
    propagates: true,
  },
  "http:request": {
    kind: SpanKind.SERVER,
    name: ({ method, route }) => {
      const known = HTTP_METHODS.has(method) ? method : "HTTP";
      return route === undefined ? known : `${known} ${route}`;
    },
    metric: ["http.server.request.duration", "Duration of HTTP server requests."],
    attributes: ({ method, scheme, route, status, role, service }) => ({
      "http.request.method": HTTP_METHODS.has(method) ? method : "_OTHER",
      "url.scheme": scheme,
      "http.route": route,
      "http.response.status_code": status,
      "quorate.role": role,
      "quorate.service": service,
    }),
    keys: ({ path }) => ({ "url.path": keyText(path) }),
    startsTraces: true,
    mayBeInstrumented: true,
  },
  "queue:publish": {
    kind: SpanKind.PRODUCER,
    name: ({ topic }) => `publish ${topic}`,
    metric: ["messaging.client.operation.duration", "Duration of a publish."],
    attributes: ({ topic }) => messaging("publish", "send", topic),
    spanAttributes: ({ count }) => (count === 1 ? {} : { "messaging.batch.message_count": count }),
    keys: messageKeys,
    startsTraces: true,
    propagates: true,
  },
  "queue:job": {
    kind: SpanKind.CONSUMER,
    name: ({ topic }) => `process ${topic}`,
    metric: ["messaging.process.duration", "Duration of one attempt of a job."],
    attributes: ({ topic, group }) => ({
      ...messaging("process", "process", topic),
      "messaging.consumer.group.name": group,
    }),
    spanAttributes: ({ partition, offset, attempt }) => ({
      "messaging.destination.partition.id": String(partition),
      "messaging.message.id": `${partition}:${offset}`,
      "quorate.attempt": attempt,
    }),
    keys: messageKeys,
    startsTraces: true,
    linksToCause: true,
  },
  "transaction:run": {
    kind: SpanKind.INTERNAL,
    name: () => "run transaction",
    metric: ["quorate.transaction.duration", "Duration of a transaction, with all its attempts."],
    attributes: () => ({}),
    spanAttributes: ({ attempts }) => ({ "quorate.transaction.attempts": attempts }),
  },
  "saga:run": {
    kind: SpanKind.INTERNAL,
    name: ({ saga }) => `saga ${saga}`,
    metric: ["quorate.saga.duration", "Duration of one execution of a saga."],
    attributes: ({ saga }) => ({ "quorate.saga.name": saga }),
    keys: ({ id }) => ({ "quorate.saga.id": keyText(id) }),
    startsTraces: true,
  },
  "saga:step": {
    kind: SpanKind.INTERNAL,
    name: ({ step, isCompensation }) => `${isCompensation ? "compensate" : "step"} ${step}`,
    metric: ["quorate.saga.step.duration", "Duration of one attempt of a saga's step."],
    attributes: ({ saga, step, isCompensation }) => ({
      "quorate.saga.name": saga,
      "quorate.saga.step": step,
      "quorate.saga.is_compensation": isCompensation,
    }),
    spanAttributes: ({ attempt }) => ({ "quorate.attempt": attempt }),
    keys: ({ id }) => ({ "quorate.saga.id": keyText(id) }),
  },
  "mapreduce:job": {
    kind: SpanKind.INTERNAL,
    name: ({ job }) => `mapreduce ${job}`,
    metric: ["quorate.mapreduce.job.duration", "Duration of a MapReduce job."],
    attributes: ({ job }) => ({ "quorate.mapreduce.job": job }),
    // A master's job may have a new name in each run.
    lowCardinality: { attributes: () => ({}) },
    spanAttributes: ({ job }) => ({ "quorate.mapreduce.job": job }),
    startsTraces: true,
  },
  "mapreduce:task": {
    kind: SpanKind.INTERNAL,
    name: ({ phase }) => `${phase} task`,
    metric: ["quorate.mapreduce.task.duration", "Duration of one attempt of a MapReduce task."],
    attributes: ({ job, phase }) => ({
      "quorate.mapreduce.job": job,
      "quorate.mapreduce.phase": phase,
    }),
    lowCardinality: { attributes: ({ phase }) => ({ "quorate.mapreduce.phase": phase }) },
    spanAttributes: ({ job, task, attempt, worker }) => ({
      "quorate.mapreduce.job": job,
      "quorate.mapreduce.task": task,
      "quorate.mapreduce.worker": worker,
      "quorate.attempt": attempt,
    }),
  },
  "stream:checkpoint": {
    kind: SpanKind.INTERNAL,
    name: () => "checkpoint",
    metric: ["quorate.stream.checkpoint.duration", "Duration of a pipeline's checkpoint."],
    attributes: () => ({}),
    spanAttributes: ({ id }) => ({ "quorate.stream.checkpoint": id }),
    startsTraces: true,
  },
};

function rpc({ protocol }: { readonly protocol: string }): Attributes {
  return { "rpc.system.name": "quorate", "rpc.method": protocol };
}

function methodOf(protocol: string): string {
  return protocol.replace(GROUP_IN_PROTOCOL, "");
}

function peerAndGroup({ peer, protocol }: OperationDetails["transport:request"]): Attributes {
  return {
    "quorate.peer": peer,
    "quorate.log.group": GROUP_IN_PROTOCOL.exec(protocol)?.[0].slice(1),
  };
}

function messageKeys({ key, jobId }: OperationDetails["queue:publish" | "queue:job"]): Attributes {
  return { "quorate.key": keyText(key), "quorate.job.id": keyText(jobId) };
}

function messaging(name: string, type: string, topic: string): Attributes {
  return {
    "messaging.system.name": "quorate",
    "messaging.system": "quorate", // The same, in the conventions that many backends still use.
    "messaging.operation.name": name,
    "messaging.operation.type": type,
    "messaging.destination.name": topic,
  };
}

function phases({ queueMs, replicationMs, applyMs }: WritePhases): Attributes {
  return {
    "quorate.write.queue_ms": queueMs,
    "quorate.write.replication_ms": replicationMs,
    "quorate.write.apply_ms": applyMs,
  };
}

/** An operation starts before its arguments are validated, so a key may be anything. */
function keyText(key: unknown): string | undefined {
  if (typeof key === "string") return key.slice(0, MAX_KEY_LENGTH);
  return key instanceof Uint8Array ? decoder.decode(key.subarray(0, MAX_KEY_LENGTH)) : undefined;
}
