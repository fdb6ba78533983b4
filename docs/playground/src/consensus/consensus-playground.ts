import { html, render, type TemplateResult } from "lit-html";
import { adoptStyles } from "../controls.ts";
import { Controller } from "./controller.ts";
import { type Algorithm, ALGORITHMS, Run } from "./model/run.ts";
import type { Scenario } from "./model/scenarios.ts";
import styles from "./view/consensus.css";
import { diagram } from "./view/diagram.ts";
import { logs } from "./view/logs.ts";
import { messageList } from "./view/message-list.ts";
import { nodeControls } from "./view/node-controls.ts";
import { guidedHeader, header, playback, story, writeForm } from "./view/run-controls.ts";

/** The run of each playground that the reader has left, so that it continues when they return. */
const leftRuns = new Map<string, Run>();

/** @param ids Limits the playground to these scenarios. Only an unlimited one opens links to runs. */
export function mount(
  root: ShadowRoot,
  signal: AbortSignal,
  algorithm: Algorithm,
  ids?: readonly string[],
): void {
  adoptStyles(root, styles);
  const { scenarios } = ALGORITHMS[algorithm];
  const guided = ids && scenarios.filter(({ id }) => ids.includes(id));
  const scenario = guided?.[0] ?? scenarios[0];
  const place = `${location.pathname} ${scenario.id}`;
  const controller = new Controller(leftRuns.get(place) ?? new Run({ algorithm, scenario }), draw);
  let drawnLogWidthPx = 0;

  function draw(): void {
    render(page(controller, guided), root);
    const scroller = root.querySelector(".logs .scroller")!;
    if (scroller.scrollWidth !== drawnLogWidthPx) scroller.scrollLeft = scroller.scrollWidth;
    drawnLogWidthPx = scroller.scrollWidth;
  }

  draw();
  if (!guided) {
    controller.openLink();
    addEventListener("hashchange", () => controller.openLink(), { signal });
  }
  signal.addEventListener("abort", () => {
    controller.stop();
    leftRuns.set(place, controller.run);
  });
}

function page(controller: Controller, guided: readonly Scenario[] | undefined): TemplateResult {
  const { cluster, scenario } = controller.run;
  return html`<section
    class="frame"
    aria-label="${cluster.protocol.words.name} ${guided ? `scenario: ${scenario.title}` : "playground"}"
    style="--speed: ${controller.speed}"
  >
    ${guided ? guidedHeader(controller, guided) : header(controller)}
    <div class="column">
      ${diagram(controller)} ${nodeControls(controller)} ${writeForm(controller)}
    </div>
    <div class="column">${logs(cluster)} ${playback(controller)} ${story(controller)}</div>
    ${messageList(controller)}
  </section>`;
}
