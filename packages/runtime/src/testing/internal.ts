/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export {
  type Change,
  type DiskFile,
  type OutcomeRule,
  SECTOR_BYTES,
  sectorsOf,
  type Write,
} from "./disk-file.ts";
export { Names } from "./names.ts";
