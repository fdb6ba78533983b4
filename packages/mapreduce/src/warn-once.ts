import { emitWarning } from "@quorate/runtime/internal";

type WarningCode = "QUORATE_CSV_TITLE";

const warned = new WeakMap<object, Set<string>>();

/** Emits a warning, unless this thread has already emitted the same one for `owner`. */
export function warnOnce(
  owner: object,
  code: WarningCode,
  message: string,
  fields?: { readonly job: string },
): void {
  const messages = warned.get(owner) ?? new Set();
  if (messages.has(message)) return;
  warned.set(owner, messages.add(message));
  emitWarning(code, message, fields);
}
