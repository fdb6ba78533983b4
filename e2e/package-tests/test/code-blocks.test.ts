import { describe, expect, it } from "vitest";
import { examplesIn, programsIn, withScopedNames } from "../src/code-blocks.ts";
import { run } from "../src/command.ts";

describe("examplesIn", () => {
  it("finds blocks fenced as js and ts, also in a list, and no fragments", () => {
    const markdown = [
      "```ts\nfirst();\n```",
      "```sh\nnpm install\n```",
      "- a list\n\n  ```js\n  second();\n  ```",
      "````md\n```ts\nquoted();\n```\n````",
      "```ts fragment\nsignature(): void;\n```",
      "```ts program\nserve();\n```",
      "~~~ts\nthird();\n~~~",
    ].join("\n\n");
    expect(examplesIn(markdown)).toEqual([
      { code: "first();", language: "ts" },
      { code: "second();", language: "js" },
      { code: "third();", language: "ts" },
    ]);
  });
});

describe("programsIn", () => {
  it("finds only the blocks fenced as ts program", () => {
    const markdown =
      "```ts\nrun();\n```\n\n```ts program\nserve();\n```\n\n```ts fragment\npart\n```";
    expect(programsIn(markdown)).toEqual(["serve();"]);
  });
});

describe("withScopedNames", () => {
  it("changes what is imported, not what is written about it", () => {
    const code =
      'import { a } from "quorate/raft"; // quorate/raft\nimport("quorate/transport/tcp");';
    expect(withScopedNames(code)).toBe(
      'import { a } from "@quorate/raft"; // quorate/raft\nimport("@quorate/transport/tcp");',
    );
  });
});

describe("run", () => {
  it("kills what does not end, and says so", async () => {
    const args = ["-e", "setInterval(() => {}, 1_000)"];
    const ran = await run(process.execPath, args, { cwd: ".", timeoutMs: 100 });
    expect(ran.exitCode).toBeNull();
    expect(ran.report).toContain("killed after 100 ms");
  });

  it("reports the exit code and both outputs", async () => {
    const args = ["-e", "console.log(1); console.error(2); process.exitCode = 3"];
    const ran = await run(process.execPath, args, { cwd: ".", timeoutMs: 10_000 });
    expect(ran).toMatchObject({ exitCode: 3, stdout: "1\n" });
    expect(ran.report).toMatch(/exit code 3\n1\n\n2/);
  });
});
