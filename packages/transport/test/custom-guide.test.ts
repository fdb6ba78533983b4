import { readFileSync } from "node:fs";
import { expect, it } from "vitest";

const read = (path: string): string => readFileSync(new URL(path, import.meta.url), "utf8");

it.each(["port-transport.ts", "port-transport.test.ts"])(
  "the guide to custom transports shows %s exactly as it is tested",
  (file) => {
    const guide = read("../../../docs/reference/transport-custom.md");
    expect(guide).toContain(read(file));
  },
);
