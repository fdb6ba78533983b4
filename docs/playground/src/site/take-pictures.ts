/** Takes the screenshots that stand in for the playgrounds on GitHub, from the built site. */
import { fileURLToPath } from "node:url";
import { launch } from "@quorate/test-kit/browser";
import { serveBuiltSite } from "@quorate/test-kit/built-site";
import { PLAYGROUND_NAMES, type PlaygroundName } from "./playground-names.ts";

/** The scenario in a picture, and the text at which it stops. */
const MOMENTS: Partial<Record<PlaygroundName, readonly [scenario: string, text: string]>> = {
  raft: ["A leader in a minority", "C stored “new”"],
  paxos: ["Adopting an earlier value", "it must adopt"],
  zab: ["The four phases", "Synchronization."],
};
const MAX_STEPS = 100;

const site = await serveBuiltSite();
const browser = await launch();
try {
  const viewport = { width: 900, height: 1_200 };
  const page = await browser.newPage({ viewport, reducedMotion: "reduce" });
  for (const name of PLAYGROUND_NAMES) {
    await page.goto(`${site.url}/how-it-works/${name}`);
    const host = page.locator(".playground:not(.guided)");
    await host.scrollIntoViewIfNeeded();
    const moment = MOMENTS[name];
    if (moment) {
      const [scenario, text] = moment;
      await host.getByLabel("Scenario").selectOption(scenario);
      for (let steps = 0; (await host.getByText(text).count()) === 0; steps++) {
        if (steps === MAX_STEPS) throw new Error(`"${scenario}" never shows "${text}"`);
        await host.getByRole("button", { name: "Step" }).dispatchEvent("click");
      }
    }
    const file = name === "raft" ? "playground" : `playground-${name}`;
    await host.locator(name === "load-balancer" ? ".race" : ".frame").screenshot({
      path: fileURLToPath(new URL(`../../../images/${file}.png`, import.meta.url)),
      style: ".VPLocalNav { visibility: hidden }",
    });
  }
} finally {
  await browser.close();
  site.close();
}
