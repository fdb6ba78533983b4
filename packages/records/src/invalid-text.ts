/** Completes the sentence "the record ..." or "the header ..." for bytes that cannot be decoded. */
export const INVALID_TEXT: string =
  "is not UTF-8, or not valid in the encoding that is set; " +
  'set encoding to that of the file, such as "windows-1252" or "gb18030"';
