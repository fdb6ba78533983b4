/** The files were written by pyarrow 27, the first two with `write_page_checksum`. */
import { expect, it } from "vitest";
import { readParquet } from "../src/parquet/index.ts";

const PAGES_V1 =
  "UEFSMRUEFSAVJBWM7NSCBjwVBBUAEgAAEDwEAAAAc291cAQAAAByaWNlFQAVEhUWFeyEiNIEHBUIFRAVBhUGHAAAAAkg" +
  "AgAAAAMLAQMCFQQZLDUAGAZzY2hlbWEVAgAVDCUCGAFzJQBMHAAAABYIGRwZHCYAHBUMGTUABhAZGAFzFQIWCBaMARaU" +
  "ASZUJggpLBUEFQAVAgAVABUQFQIAPBYYGQYZJgIGAAAAFowBFggmCBaUAQAoIHBhcnF1ZXQtY3BwLWFycm93IHZlcnNp" +
  "b24gMjcuMC4wGRwcAAAAkAAAAFBBUjE=";
const PAGES_V2 =
  "UEFSMRUEFSAVJBWM7NSCBjwVBBUAEgAAEDwEAAAAc291cAQAAAByaWNlFQYVChUKFde37dkNTBUIFQIVCBUQFQQVABIc" +
  "AAAAAwsBAwIVBBksNQAYBnNjaGVtYRUCABUMJQIYAXMlAEwcAAAAFggZHBkcJgAcFQwZNQAGEBkYAXMVAhYIFo4BFpIB" +
  "JlQmCCksFQQVABUCABUAFRAVAgA8FhgZBhkmAgYAAAAWjgEWCCYIFpIBACggcGFycXVldC1jcHAtYXJyb3cgdmVyc2lv" +
  "biAyNy4wLjAZHBwAAACQAAAAUEFSMQ==";
const PROTO_KEYS =
  "UEFSMRUEFRoVHkwVAhUAEgAADTAJAAAAX19wcm90b19fFQYVDhUOXBUCFQAVAhUQFQQVBBIcAAAAAgACAgECABUEFQgV" +
  "DEwVAhUAEgAABAwBAAAAFQYVDhUOXBUCFQAVAhUQFQQVBBIcAAAAAgACAwECABUEFRAVFEwVAhUAEgAACBwBAAAAAAAA" +
  "ABUGFQoVClwVAhUAFQIVEBUEFQASHAAAAAIDAQIAFQQZjDUAGAZzY2hlbWEVBAA1AhgBbRUCFQJMLAAAADUEGAlrZXlf" +
  "dmFsdWUVBAAVDCUAGANrZXklAEwcAAAAFQIlAhgFdmFsdWUANQIYAXMVAgA1AhgJX19wcm90b19fFQIAFQQlAhgBYQAW" +
  "AhkcGTwmABwVDBk1AAYQGTgBbQlrZXlfdmFsdWUDa2V5FQIWAhZ0FngmQiYIKSwVBBUAFQIAFQAVEBUCADwWEhkmAgAZ" +
  "NgAAAgAAACYAHBUCGTUABhAZOAFtCWtleV92YWx1ZQV2YWx1ZRUCFgIWYhZmJqgBJoABKSwVBBUAFQIAFQAVEBUCADwp" +
  "JgIAGUYAAAACAAAAJgAcFQQZNQAGEBk4AXMJX19wcm90b19fAWEVAhYCFmYWaiaWAibmASksFQQVABUCABUAFRAVAgA8" +
  "KQYZRgAAAAIAAAAWvAIWAiYIFsgCACggcGFycXVldC1jcHAtYXJyb3cgdmVyc2lvbiAyNy4wLjAZPBwAABwAABwAAAB/" +
  "AQAAUEFSMQ==";

const rowsOf = (bytes: Uint8Array) => Array.fromAsync(readParquet(bytes));

it.each([
  [1, PAGES_V1],
  [2, PAGES_V2],
])("a page of version %i is read only if it matches its checksum", async (_, base64) => {
  const bytes = Buffer.from(base64, "base64");
  expect(await rowsOf(bytes)).toEqual(["soup", "rice", null, "soup"].map((s) => ({ s })));
  bytes.write("soap", bytes.indexOf("soup"));
  await expect(rowsOf(bytes)).rejects.toThrow("a page does not match its checksum");
});

it("__proto__ is an ordinary key of a map and of a struct", async () => {
  expect(JSON.stringify(await rowsOf(Buffer.from(PROTO_KEYS, "base64")))).toBe(
    '[{"m":{"__proto__":1},"s":{"__proto__":{"a":1}}}]',
  );
});
