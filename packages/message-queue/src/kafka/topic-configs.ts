import type { TopicSettings } from "../core/state.ts";
import { DEFAULT_MESSAGE_BYTES, DEFAULT_TOMBSTONE_MS } from "../core/topics.ts";
import { QueueError } from "../queue-error.ts";

/** These tune files and copies that are kept otherwise here, and never less safely: they are taken, to no effect. */
const WITHOUT_EFFECT =
  /^(segment\..+|flush\..+|min\.insync\.replicas|min\.cleanable\.dirty\.ratio|unclean\.leader\.election\.enable|compression\..+|file\.delete\.delay\.ms|preallocate|index\.interval\.bytes)$/;
const FIXED: Readonly<Record<string, string>> = {
  "message.timestamp.type": "CreateTime",
  "min.compaction.lag.ms": "0",
};
const TOPIC_CONFIG = 1;
const DEFAULT_CONFIG = 5;

/** A topic's settings by Kafka's names. */
function configsOf({
  retention = {},
  maxMessageBytes = DEFAULT_MESSAGE_BYTES,
}: TopicSettings): Map<string, string> {
  const { ageMs = -1, bytes = -1, byKey, tombstoneMs = DEFAULT_TOMBSTONE_MS } = retention;
  return new Map([
    ["cleanup.policy", !byKey ? "delete" : ageMs < 0 && bytes < 0 ? "compact" : "compact,delete"],
    ["retention.ms", `${ageMs}`],
    ["retention.bytes", `${bytes}`],
    ["delete.retention.ms", `${tombstoneMs}`],
    ["max.message.bytes", `${maxMessageBytes}`],
    ...Object.entries(FIXED),
  ]);
}

export function describeConfigs(
  settings: TopicSettings,
): { name: string; value: string; configSource: number }[] {
  const defaults = configsOf({});
  return [...configsOf(settings)].map(([name, value]) => ({
    name,
    value,
    configSource: value === defaults.get(name) ? DEFAULT_CONFIG : TOPIC_CONFIG,
  }));
}

interface ConfigChange {
  readonly name: string;
  readonly value: string | null;
  /** Set, delete, append to a list, subtract from it. */
  readonly configOperation?: number;
}

/** Undefined for the default. */
function valueAfter(
  before: string,
  { value, configOperation = 0 }: ConfigChange,
): string | undefined {
  const [had, given] = [before.split(","), value?.trim().split(/\s*,\s*/)];
  const lists = [
    given,
    undefined,
    [...had, ...(given ?? [])],
    had.filter((each) => !given?.includes(each)),
  ];
  return lists[configOperation]?.join();
}

/** @throws {QueueError} `invalid-option` for what would not be obeyed. */
export function configured(before: TopicSettings, changes: readonly ConfigChange[]): TopicSettings {
  const configs = configsOf(before);
  const refusal = (name: string, value = configs.get(name)): QueueError =>
    new QueueError("invalid-option", `${name}=${value} is not supported`);
  for (const change of changes) {
    const { name } = change;
    if (WITHOUT_EFFECT.test(name)) continue;
    const wanted = valueAfter(configs.get(name) ?? "", change) ?? configsOf({}).get(name) ?? "";
    if (!configs.has(name) || (FIXED[name] ?? wanted) !== wanted) throw refusal(name, wanted);
    configs.set(name, wanted);
  }
  const numberOf = (name: string): number | undefined => {
    const value = configs.get(name)!;
    if (!/^(-1|\d+)$/.test(value)) throw refusal(name);
    return value === "-1" ? undefined : Math.min(Number(value), Number.MAX_SAFE_INTEGER);
  };
  const policies = configs
    .get("cleanup.policy")!
    .split(",")
    .filter((each) => each !== "");
  if (!policies.every((each) => each === "delete" || each === "compact"))
    throw refusal("cleanup.policy");
  const retention = {
    ...(policies.includes("delete") && {
      ageMs: numberOf("retention.ms"),
      bytes: numberOf("retention.bytes"),
    }),
    byKey: policies.includes("compact"),
    tombstoneMs: numberOf("delete.retention.ms"),
  };
  return { retention, maxMessageBytes: numberOf("max.message.bytes") };
}
