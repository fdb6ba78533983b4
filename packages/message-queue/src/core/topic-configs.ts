/**
 * Translates between a topic's settings and Kafka's topic configs.
 *
 * `retention` and `maxMessageBytes` hold what is in effect. `kafkaConfigs` also holds what they
 * cannot express, such as a `retention.ms` that applies once `cleanup.policy` includes `delete`.
 */
import { QueueError } from "../queue-error.ts";
import type { TopicSettings, TopicState } from "./state.ts";

/** Kafka's defaults. */
export const DEFAULT_MESSAGE_BYTES = 1_048_588;
export const DEFAULT_TOMBSTONE_MS = 86_400_000;

const MAX_CONFIGS = 100;
const MAX_CONFIG_LENGTH = 4_096;
const MAX_INT64 = "9223372036854775807";
const RETENTION_CONFIGS = [
  "cleanup.policy",
  "retention.ms",
  "retention.bytes",
  "delete.retention.ms",
];
const DEFAULTS: ReadonlyMap<string, string> = new Map([
  ["cleanup.policy", "delete"],
  ["retention.ms", "-1"],
  ["retention.bytes", "-1"],
  ["delete.retention.ms", `${DEFAULT_TOMBSTONE_MS}`],
  ["max.message.bytes", `${DEFAULT_MESSAGE_BYTES}`],
  ["min.compaction.lag.ms", "0"],
]);
/**
 * Configs whose values are fixed. Any other value would promise behavior that is not implemented.
 */
const FIXED: ReadonlyMap<string, string> = new Map([
  ["message.timestamp.type", "CreateTime"],
  ["message.timestamp.before.max.ms", MAX_INT64],
  ["message.timestamp.after.max.ms", MAX_INT64],
  ["max.compaction.lag.ms", MAX_INT64],
  ["remote.storage.enable", "false"],
]);
/** These tune Kafka's files and replication. They are stored and reported, and have no effect. */
const WITHOUT_EFFECT =
  /^((segment|flush|compression)\..+|min\.insync\.replicas|min\.cleanable\.dirty\.ratio|unclean\.leader\.election\.enable|file\.delete\.delay\.ms|preallocate|index\.interval\.bytes|(leader|follower)\.replication\.throttled\.replicas|message\.(downconversion\.enable|format\.version))$/;

/** The operations of IncrementalAlterConfigs. */
const SET = 0;
const DELETE = 1;
const APPEND = 2;
const SUBTRACT = 3;

export interface ConfigChange {
  readonly name: string;
  /** Setting `null` restores the default. */
  readonly value: string | null;
  /** 0 sets, 1 deletes, 2 appends to a list and 3 subtracts from it. @default 0 */
  readonly configOperation?: number;
}

type Configurable = TopicSettings & Pick<TopicState, "kafkaConfigs">;
type Configured = Pick<TopicState, "retention" | "maxMessageBytes" | "kafkaConfigs">;

/** Returns the configs that were set for the topic, by a Kafka client or through our own API. */
export function explicitConfigsOf(topic: Configurable): Map<string, string> {
  const { retention = {}, maxMessageBytes = DEFAULT_MESSAGE_BYTES, kafkaConfigs = [] } = topic;
  const { ageMs = -1, bytes = -1, byKey, tombstoneMs = DEFAULT_TOMBSTONE_MS } = retention;
  const compactPolicy = ageMs < 0 && bytes < 0 ? "compact" : "compact,delete";
  const derived: [string, string][] = [
    ["cleanup.policy", byKey ? compactPolicy : "delete"],
    ["retention.ms", `${ageMs}`],
    ["retention.bytes", `${bytes}`],
    ["delete.retention.ms", `${tombstoneMs}`],
    ["max.message.bytes", `${maxMessageBytes}`],
  ];
  const changed = derived.filter(([name, value]) => value !== DEFAULTS.get(name));
  return new Map([...changed, ...kafkaConfigs]);
}

/** Returns the explicit configs and the defaults of all others. */
export function allConfigsOf(topic: Configurable): Map<string, string> {
  return new Map([...DEFAULTS, ...FIXED, ...explicitConfigsOf(topic)]);
}

/** Compaction must not remove a message that is younger than this. */
export function minCompactionLagMsOf({ kafkaConfigs }: Pick<TopicState, "kafkaConfigs">): number {
  return Number(kafkaConfigs?.get("min.compaction.lag.ms") ?? 0);
}

/** Whether the topic's `cleanup.policy` is `compact` without `delete`. */
export function isOnlyCompacted(topic: TopicState): boolean {
  const policies = listOf(explicitConfigsOf(topic).get("cleanup.policy"));
  return policies.includes("compact") && !policies.includes("delete");
}

/** Returns the stored configs that remain valid when our own API replaces these settings. */
export function remainingConfigs(
  { kafkaConfigs }: TopicState,
  { retention, maxMessageBytes }: TopicSettings,
): TopicState["kafkaConfigs"] {
  const remaining = new Map(kafkaConfigs);
  if (retention !== undefined) for (const name of RETENTION_CONFIGS) remaining.delete(name);
  if (maxMessageBytes !== undefined) remaining.delete("max.message.bytes");
  return remaining.size > 0 ? remaining : undefined;
}

/**
 * Applies the changes in order and returns the resulting settings.
 *
 * @throws {QueueError} `invalid-option` for an unknown config or an unsupported value.
 */
export function applyConfigChanges(
  before: Configurable,
  changes: readonly ConfigChange[],
): Configured {
  if (!Array.isArray(changes) || !changes.every(isConfigChange)) {
    throw invalid(`each config needs a name and a value of up to ${MAX_CONFIG_LENGTH} characters`);
  }
  const configs = explicitConfigsOf(before);
  for (const change of changes) {
    const { name } = change;
    const value = valueAfter(configs.get(name) ?? DEFAULTS.get(name), change);
    const isKnown = DEFAULTS.has(name) || FIXED.has(name) || WITHOUT_EFFECT.test(name);
    if (!isKnown || (value !== null && (FIXED.get(name) ?? value.trim()) !== value.trim()))
      throw unsupported(name, value ?? "");
    if (value === null) configs.delete(name);
    else configs.set(name, value);
    if (configs.size > MAX_CONFIGS) throw invalid(`a topic has at most ${MAX_CONFIGS} configs`);
  }
  return settingsOf(configs);
}

function isConfigChange(change: Partial<ConfigChange> | null): boolean {
  const fits = (text: unknown): boolean =>
    typeof text === "string" && text.length <= MAX_CONFIG_LENGTH;
  return fits(change?.name) && (change?.value === null || fits(change?.value));
}

/** Returns `null` for the default. */
function valueAfter(before: string | undefined, change: ConfigChange): string | null {
  const { name, value, configOperation = SET } = change;
  if (configOperation === SET) return value;
  if (configOperation === DELETE) return null;
  if (configOperation !== APPEND && configOperation !== SUBTRACT)
    throw invalid(`unknown operation for the config ${name}`);
  if (name !== "cleanup.policy" && !name.endsWith(".throttled.replicas"))
    throw invalid(`cannot append to or subtract from ${name}, which is not a list`);
  const items = new Set(listOf(before));
  for (const item of listOf(value)) {
    if (configOperation === APPEND) items.add(item);
    else items.delete(item);
  }
  const list = [...items].join();
  if (list.length > MAX_CONFIG_LENGTH)
    throw invalid(`${name} would exceed ${MAX_CONFIG_LENGTH} characters`);
  return list;
}

function settingsOf(configs: ReadonlyMap<string, string>): Configured {
  const textOf = (name: string): string => (configs.get(name) ?? DEFAULTS.get(name) ?? "").trim();
  const numberOf = (name: string): number | undefined => {
    const value = textOf(name);
    if (!/^(-1|\d+)$/.test(value)) throw unsupported(name, value);
    return value === "-1" ? undefined : Math.min(Number(value), Number.MAX_SAFE_INTEGER);
  };
  const policies = listOf(textOf("cleanup.policy"));
  if (!policies.every((policy) => policy === "delete" || policy === "compact"))
    throw unsupported("cleanup.policy", policies.join());
  if (numberOf("min.compaction.lag.ms") === undefined)
    throw unsupported("min.compaction.lag.ms", "-1");
  const limits = { ageMs: numberOf("retention.ms"), bytes: numberOf("retention.bytes") };
  return {
    retention: {
      ...(policies.includes("delete") && limits),
      byKey: policies.includes("compact"),
      tombstoneMs: numberOf("delete.retention.ms"),
    },
    maxMessageBytes: numberOf("max.message.bytes") ?? DEFAULT_MESSAGE_BYTES,
    kafkaConfigs: configs.size > 0 ? configs : undefined,
  };
}

function listOf(value: string | null | undefined): string[] {
  const items = (value ?? "").split(",").map((item) => item.trim());
  return items.filter((item) => item !== "");
}

function unsupported(name: string, value: string): QueueError {
  return invalid(`${name}=${value} is not supported`);
}

function invalid(message: string): QueueError {
  return new QueueError("invalid-option", message);
}
