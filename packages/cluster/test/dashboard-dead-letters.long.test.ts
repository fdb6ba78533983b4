import { CHROMIUM, launch } from "@quorate/test-kit/browser";
import { expect, it, onTestFinished } from "vitest";
import { dashboardFiles } from "../src/dashboard.ts";
import { guard } from "../src/gateway/administration/guard.ts";
import { needs } from "../src/gateway/administration/route-roles.ts";
import { partsOf } from "../src/gateway/part-status.ts";
import { Access, generateToken } from "../src/nodes/machines/access.ts";
import { gatewayWithQueue } from "./dead-jobs.ts";

const MARKUP = "<img src=x onerror=alert(1)><b>bold</b>";
const PUBLIC = needs("none");
const STATE = {
  time: "2030-01-01T12:00:00.000Z",
  health: { level: "good", headline: "All is well", explanation: "" },
  story: [],
  nodes: [],
  shards: [],
  services: [],
  others: [],
  alerts: [],
  events: [],
  traffic: [],
  isDemo: false,
};

it.skipIf(!CHROMIUM)(
  "the dashboard shows dead letters as text, only to an admin, and loads them when their count changes",
  async () => {
    const [admin, reader] = [generateToken("ada", "admin"), generateToken("bob", "read")];
    const { gateway, nodes, topic, fail, untilCounted } = await gatewayWithQueue((server) =>
      guard(server, new Access([admin.known, reader.known])),
    );
    gateway.get("/dashboard", async () => ({
      ...STATE,
      nodeParts: partsOf((await nodes.status()).nodes),
    }));
    for (const [path, { headers, body }] of await dashboardFiles())
      gateway.get(path, PUBLIC, (_, reply) => reply.headers(headers).send(body));
    await fail([`${MARKUP}\u202e`], { deadLetters: "failed-jobs" });
    const browser = await launch();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    let lists = 0;
    page.on("request", (request) => void (lists += Number(request.url().includes("/jobs/dead"))));
    const url = await gateway.listen({ host: "127.0.0.1", port: 0 });
    await page.goto(`${url}/#token=${reader.token}`);
    const panel = page.getByRole("region", { name: "Dead letters" });

    await panel.getByText("need a token with the admin role").waitFor();
    expect(await page.locator("body").innerText()).not.toContain("bold");
    await panel.getByLabel("Token").fill(admin.token);
    await page.keyboard.press("Enter");
    await panel.getByText(`Error: ${MARKUP}\\u202e`).waitFor();
    expect(await panel.locator("img, b").count()).toBe(0);

    for (let poll = 0; poll < 3; poll++) await page.waitForResponse(/\/dashboard\?/);
    expect(lists).toBe(2);
    await fail(["second"], { deadLetters: "failed-jobs" });
    await panel.getByText("Error: second").waitFor();
    expect(lists).toBe(3);

    await topic.deadLetters({ topic: "failed-jobs" }).discard("all");
    await untilCounted(0);
    await panel.waitFor({ state: "detached" });
    expect(lists).toBe(3);
  },
  60_000,
);
