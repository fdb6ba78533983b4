import { is, type Rule } from "@quorate/runtime/options/internal";

/** Accepts the `codec` option of runs, checkpoint stores and savepoints. */
export const CODEC: Rule = is.object("an object with encode and decode", ["encode", "decode"]);

/** Accepts the `fileSystem` option of checkpoint stores and savepoints. */
export const FILE_SYSTEM: Rule = is.fileSystem("open", "rename", "syncDirectory");
