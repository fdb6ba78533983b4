import { expect, it } from "vitest";
import { formatAddress, parseAddress } from "../src/tcp/index.ts";

it.each([
  ["127.0.0.1:7001", "127.0.0.1", "127.0.0.1:7001"],
  ["DB1.Internal:07001", "db1.internal", "db1.internal:7001"],
  ["[0:0:0:0:0:0:0:1]:7001", "::1", "[::1]:7001"],
  ["[FE80::0001%eth0]:7001", "fe80::1%eth0", "[fe80::1%eth0]:7001"],
])("%s is parsed and formatted in canonical form", (text, host, canonical) => {
  expect(parseAddress(text)).toEqual({ host, port: 7001 });
  expect(formatAddress(parseAddress(text))).toBe(canonical);
});

it("formatAddress canonicalizes and validates an address that was not parsed", () => {
  expect(formatAddress({ host: "0::0:1", port: 1 })).toBe("[::1]:1");
  expect(() => formatAddress({ host: "a", port: 70_000 })).toThrow(/address\.port must be/);
});

it.each([
  ["db1", /port is missing/],
  ["[::1]", /port is missing/],
  [":7001", /host is missing/],
  ["db1:", /port must be an integer/],
  ["db1:65536", /port must be an integer/],
  ["db1:1e3", /port must be an integer/],
  ["::1:7001", /needs brackets/],
  ["a:7001,b:7002", /pass several as an array/],
  ["[db1]:7001", /no IPv6 address/],
  ["tcp://db1:7001", /without a URL scheme/],
  ["127.1:7001", /not a valid IPv4 address/],
  [" db1:7001", /not a valid host name/],
  [".internal:7001", /not a valid host name/],
  [7001, /must be a string/],
])("parseAddress rejects %j and names the cause", (text, cause) => {
  expect(() => parseAddress(text as string)).toThrow(
    expect.objectContaining({ code: "invalid-option", message: expect.stringMatching(cause) }),
  );
});
