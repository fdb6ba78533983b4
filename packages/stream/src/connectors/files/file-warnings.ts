import { emitWarning } from "@quorate/runtime/internal";

/** Reports text of a file that is left out or read again. */
export function warnOfFile(
  { source, name }: { readonly source: string; readonly name: string },
  problem: string,
): void {
  emitWarning("QUORATE_STREAM_INPUT_FILES", `in the source ${source}, ${name} ${problem}`, {
    source,
  });
}
