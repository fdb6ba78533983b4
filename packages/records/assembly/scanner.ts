/**
 * Locates and converts selected fields of consecutive CSV or JSON records. This is AssemblyScript,
 * which `pnpm assemble` compiles. It marks an invalid or unusual record as irregular, and the
 * caller then asks the parser, which alone reports errors.
 */
export { scanCsv } from "./csv";
export { dictionarySize, useDictionary } from "./dictionary";
export { scanJson, useNames } from "./json";
