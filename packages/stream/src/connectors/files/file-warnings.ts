import { emitWarning } from "@quorate/runtime/internal";
import type { Assignment } from "./file-plan.ts";

/** Reports text of a file that is left out or read again. */
export function warnOfFile(
  { source, name }: { readonly source: string; readonly name: string },
  problem: string,
): void {
  emitWarning("QUORATE_STREAM_INPUT_FILES", `in the source ${source}, ${name} ${problem}`, {
    source,
  });
}

/** Reports the text that reading a file from its assigned position leaves out. */
export function warnOfAssignment(source: string, assignment: Assignment): void {
  const { file, position, known, isInDoubt } = assignment;
  const warn = (problem: string): void => warnOfFile({ source, name: file.name }, problem);
  if (position.isTorn && !known?.position.isTorn)
    warn(
      "was cut off inside a line by the log's truncation, so that line is left out. Rotate the log by renaming it",
    );
  if (file.isEdited)
    warn("was edited, and is not read again. To have it read, replace it with a new file");
  if (isInDoubt)
    warn(
      `counts as a copy of the earlier ${known!.name}, whose text is not read again. If it is a new export, deliver it again under another name`,
    );
}
