import { describe, expect, it } from "vitest";
import { isFromOwnPage } from "../src/gateway/own-page.ts";

const host = "127.0.0.1:8080";

describe("isFromOwnPage", () => {
  it.each([
    { host },
    { host, origin: "http://127.0.0.1:8080" },
    { host, origin: "http://127.0.0.1:8080", "sec-fetch-site": "same-origin" },
    { host: "localhost:8080", origin: "http://localhost:8080" },
    { host: "[::1]:8080", origin: "https://[::1]:8080" },
  ])("accepts %j", (headers) => expect(isFromOwnPage(headers)).toBe(true));

  it.each([
    { host, origin: "http://elsewhere.example" },
    { host, origin: "http://127.0.0.1:9000" },
    { host, origin: "null" },
    { host, "sec-fetch-site": "cross-site" },
    { host, "sec-fetch-site": "same-site" },
    // DNS rebinding: another site's name resolves to this machine.
    { host: "elsewhere.example:8080", origin: "http://elsewhere.example:8080" },
  ])("rejects %j", (headers) => expect(isFromOwnPage(headers)).toBe(false));
});
