import fastify from "fastify";
import { expect, it } from "vitest";
import { fileRoutes } from "../src/gateway/administration/file-routes.ts";

it.each([1_000, 2_001])(
  "lists each file once while listed ones are removed, of %i",
  async (count) => {
    const all = Array.from({ length: count }, (_, at) => ({ name: `${10_000 + at}` }));
    const left = [...all];
    await using server = fastify();
    fileRoutes(server, {
      status: async () => ({ kind: "folder" }),
      list: (_path, { after }) => left.filter(({ name }) => name > after),
    });
    const listed = [];
    for (let after = ""; after !== undefined;) {
      const page = (await server.inject(`/files/list?path=/&after=${after}`)).json();
      listed.push(...page.entries);
      left.splice(0, page.entries.length);
      after = page.next;
    }
    expect(listed).toEqual(all);
  },
);
