import { expect, it } from "vitest";
import { commandLine } from "./job-command-line.ts";

it("a list is limited in length and in size, and says when there are more", async () => {
  const { fail, run, list } = await commandLine();
  await fail(Array.from({ length: 20 }, () => "x".repeat(1_000_000)));
  expect(await list("--limit", "2")).toMatchObject({ letters: { length: 2 }, hasMore: true });
  expect(await list()).toMatchObject({ letters: { length: 17 }, hasMore: true });
  expect((await run("list", "mail", "--limit", "1")).out).toMatch(/--json\)\nthere are more/);
}, 30_000);
