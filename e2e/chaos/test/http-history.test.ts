import { checkLinearizability, keyValueModel } from "@quorate/simulation/checker";
import { describe, expect, it } from "vitest";
import { HttpHistory } from "../src/workloads/http-history.ts";

/** A status code, or a failure of the connection. */
type Reply = number | "refused" | "cut off";

async function respond(reply: Reply, body: string): Promise<Response> {
  if (reply === "refused") throw new TypeError("fetch failed");
  if (reply !== "cut off") return new Response(body, { status: reply });
  return new Response(new ReadableStream({ pull: (stream) => stream.error(new Error("reset")) }));
}

/** One client that uses one key. */
class Client {
  #time = 0;
  readonly history = new HttpHistory(() => this.#time++);

  get verdict(): string {
    return checkLinearizability(this.history.operations, keyValueModel()).kind;
  }

  put(value: string, reply: Reply): Promise<unknown> {
    return this.history.record("c", { op: "put", key: "k", value }, () => respond(reply, "{}"));
  }

  get(body: string, reply: Reply = 200): Promise<unknown> {
    return this.history.record("c", { op: "get", key: "k" }, () => respond(reply, body));
  }
}

describe("the history of HTTP requests", () => {
  it.each<[Reply, string]>([
    [200, "violation"],
    [201, "violation"],
    [503, "violation"],
    [500, "linearizable"],
    [502, "linearizable"],
    [504, "linearizable"],
    ["refused", "linearizable"],
    ["cut off", "linearizable"],
  ])("a PUT that got %s and replaces a later write gives the verdict %s", async (reply, kind) => {
    const client = new Client();
    await client.put("first", reply);
    await client.put("second", 200);
    await client.get('"second"');
    expect(client.verdict).toBe("linearizable");
    await client.get('"first"');
    expect(client.verdict).toBe(kind);
    expect(client.history.violations).toEqual([]);
  });

  it("counts writes by outcome, and leaves failed reads out", async () => {
    const client = new Client();
    await client.get("null");
    for (const reply of [200, 503, 503, 504, 502, "refused"] as const) {
      await client.put("v", reply);
      if (reply !== 200) await client.get("{}", reply);
    }
    expect(client.history.puts).toEqual({ done: 1, failed: 2, unknown: 3 });
    expect(client.history.operations.filter(({ input }) => input.op === "get")).toHaveLength(1);
    expect(client.verdict).toBe("linearizable");
  });

  it("reports any other status as a violation", async () => {
    const client = new Client();
    await client.get("no such route", 404);
    expect(client.history.violations).toEqual(["c: get k got 404 no such route"]);
  });

  it("rejects a successful read whose body is not JSON", async () => {
    const client = new Client();
    await client.get("");
    expect(client.verdict).toBe("violation");
  });
});
