/**
 * Escapes control characters other than tab, line and paragraph separators, and the characters that
 * reorder text. The escapes are JSON's, so JSON stays valid.
 */
export function printable(text: string): string {
  return text.replaceAll(
    /[^\P{Cc}\t]|[\p{Bidi_Control}\p{Zl}\p{Zp}]/gu,
    (each) => `\\u${each.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}
