/** Explains bytes that are not UTF-8, and suggests the encoding that they probably have. */

/** Encodings that a marker identifies by index. Markers exist only in memory. */
const MARKED_ENCODINGS: readonly string[] = [
  "the specified encoding",
  "utf-16le",
  "utf-16be",
  "gb18030",
  "big5",
  "shift_jis",
  "euc-jp",
  "euc-kr",
];
/** Text in a legacy encoding is very unlikely to contain these bytes. */
const MARKER_PREFIX = Buffer.of(0xff, 0x81);

/**
 * Returns the bytes that stand for a decoding error in decoded text. They are not valid UTF-8, and
 * are as long as U+FFFD, which they replace.
 */
export function invalidBytesMarker(encoding: string): Buffer {
  return Buffer.of(...MARKER_PREFIX, 0x80 + Math.max(0, MARKED_ENCODINGS.indexOf(encoding)));
}

/** Completes the sentence "the record ..." or "the header ..." for bytes that are not UTF-8. */
export function describeInvalidText(text: Uint8Array): string {
  const bytes = Buffer.from(text.buffer, text.byteOffset, text.length);
  const marker = bytes.indexOf(MARKER_PREFIX);
  const named = marker < 0 ? undefined : MARKED_ENCODINGS[(bytes[marker + 2] ?? 0) - 0x80];
  if (named) {
    const alias = named === "gb18030" ? " (which includes gbk)" : "";
    return `has bytes that are not valid in ${named}${alias}; correct them, or check the encoding option`;
  }
  const { encoding, usedFor } = likelyEncoding(bytes);
  const others = ["gb18030", "big5", "shift_jis", "windows-1252"].filter((one) => one !== encoding);
  return (
    `is not UTF-8; it looks like ${usedFor}, so try encoding: "${encoding}" and check the result ` +
    `(other common encodings: ${others.join(", ")})`
  );
}

interface Candidate {
  readonly encoding: string;
  readonly usedFor: string;
  /** Its group captures the encoding's frequent non-ASCII characters, in bytes read as Latin-1. */
  readonly frequent: RegExp;
}

/** In order of preference for equal scores. Alternatives outside the group skip rare characters. */
const CANDIDATES: readonly Candidate[] = [
  {
    encoding: "windows-1252",
    usedFor: "Western European text",
    // Accented letters and symbols rarely follow each other, and letters have ASCII neighbors.
    frequent:
      /[\x80-\xff]{3,}|((?<=[A-Za-z])[\xc0-\xff]{2}(?=[a-z])|[\x80\x91-\x97\xa0-\xff](?![\x80-\xff]))|[\x80-\xff]+/g,
  },
  {
    encoding: "gb18030",
    usedFor: "Simplified Chinese (GBK)",
    frequent: /([\xa1-\xa3\xb0-\xd7][\xa1-\xfe])|[\x81-\xfe][^]/g,
  },
  {
    encoding: "big5",
    usedFor: "Traditional Chinese",
    frequent: /([\xa1\xa4-\xc6][\x40-\x7e\xa1-\xfe])|[\x81-\xfe][^]/g,
  },
  {
    encoding: "shift_jis",
    usedFor: "Japanese",
    frequent: /([\x81-\x83\x88-\x98][\x40-\x7e\x80-\xfc])|[\x81-\x9f\xe0-\xfc][^]/g,
  },
  {
    encoding: "windows-1251",
    usedFor: "Cyrillic text",
    frequent: /([\xc0-\xff][\xe0-\xff]{2,})/g,
  },
];

const SAMPLE_BYTES = 4_096;

/** Returns the candidate whose frequent characters cover the most non-ASCII bytes. */
function likelyEncoding(bytes: Buffer): Candidate {
  const start = Math.max(0, bytes.findIndex((byte) => byte >= 0x80) - 1);
  const sample = bytes.toString("latin1", start, start + SAMPLE_BYTES);
  const score = ({ frequent }: Candidate): number =>
    Array.from(sample.matchAll(frequent), (match) => match[1] ?? "")
      .join("")
      .replaceAll(/[^\x80-\xff]/g, "").length;
  return CANDIDATES.reduce((best, next) => (score(next) > score(best) ? next : best));
}
