import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import type { ArchiveDependencies, ArchiveOptions, FollowOptions } from "./archive.ts";
import type { CreateOptions, WriterOptions } from "./archive-writer.ts";
import type { Position } from "./archived-part.ts";
import type { PointInTime } from "./locate-backup.ts";
import type { Retention } from "./retention.ts";
import type { VerifyOptions } from "./verify-parts.ts";

/* Validation rules for the options and arguments of `Archive`. */

const NON_NEGATIVE: Rule = is.number({ min: 0, max: Infinity });
const REVISION: Rule = is.integer({ min: 0 });
const HISTORY: Rule = {
  expected: "a history ID of 16 hexadecimal digits",
  accepts: (id) => typeof id === "string" && /^[0-9a-f]{16}$/.test(id),
};
const POSITIONS: Rule = is.arrayOf({
  expected: "{ history, revision }, with a history ID of 16 hexadecimal digits",
  accepts: (value) => {
    const { history, revision } = (value ?? {}) as Partial<Position>;
    return HISTORY.accepts(history) && REVISION.accepts(revision);
  },
});

export const BACKUP_SOURCE: Rule = is.object("a KvClient or a KvStateMachine", ["exportFrom"]);
export const BACKUP_TARGET: Rule = is.object("a KvClient or a KvStateMachine", ["importFrom"]);

export const ARCHIVE_RULES: OptionRules<ArchiveOptions> = {
  objects: required(is.object("an ObjectStore such as directoryObjects(directory)", ["list"])),
  // Parts with any other name could be written, but would never be listed again.
  store: {
    expected: "up to 64 letters, digits, dots, underscores or hyphens",
    accepts: (name: unknown) => typeof name === "string" && /^[\w.-]{0,64}$/.test(name),
  },
  plaintext: is.boolean,
};

export const ARCHIVE_DEPENDENCY_RULES: OptionRules<ArchiveDependencies> = {
  ...ENVIRONMENT_RULES,
  clock: is.clock("wallTime"),
};

export const CREATE_RULES: OptionRules<CreateOptions> = {
  kind: is.oneOf("full", "incremental", "differential"),
  newHistory: is.boolean,
  onProgress: is.function,
};

export const WRITER_RULES: OptionRules<WriterOptions> = {
  consolidateEveryMs: NON_NEGATIVE,
  onFailure: is.function,
};

export const VERIFY_RULES: OptionRules<VerifyOptions> = {
  onProgress: is.function,
  positions: POSITIONS,
};

export const FOLLOW_RULES: OptionRules<FollowOptions> = {
  signal: required(is.abortSignal),
  everyMs: is.number({ min: 0 }),
  consolidateEveryMs: NON_NEGATIVE,
  onPart: is.function,
  onFailure: is.function,
};

export const PRUNE_RULES: OptionRules<Retention & { readonly dryRun?: boolean }> = {
  verify: is.boolean,
  days: required(NON_NEGATIVE),
  daily: NON_NEGATIVE,
  positions: POSITIONS,
  dryRun: is.boolean,
};

export const MOMENT_RULES: OptionRules<PointInTime> = {
  revision: REVISION,
  history: HISTORY,
  timeMs: is.number({ max: Infinity }),
};

export const MOMENT: Rule = {
  expected: "{ revision }, { timeMs }, or {} for the newest state",
  accepts: is.options({}).accepts,
};

/** Lets a result of `locate` serve as a moment. `madeAtMs` alone stays an unknown option. */
export function withoutLocation<Moment extends PointInTime>(moment: Moment): Moment {
  if (!("parts" in Object(moment))) return moment;
  return { ...moment, parts: undefined, madeAtMs: undefined };
}
