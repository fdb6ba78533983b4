import { emitWarning } from "@quorate/runtime/internal";

/** Emits a process warning, unless it has already emitted one for this `topic`. */
export type WarnOnce = (
  code: string,
  topic: string,
  message: string,
  details?: Readonly<Record<string, unknown>>,
) => void;

/** Distinct warnings that one `WarnOnce` emits. Further ones are dropped. */
const MAX_WARNINGS = 100;

export function createWarnOnce(): WarnOnce {
  const topics = new Set<string>();
  return (code, topic, message, details) => {
    if (topics.has(topic) || topics.size >= MAX_WARNINGS) return;
    topics.add(topic);
    emitWarning(code, message, details);
  };
}
