import { html, nothing, type TemplateResult } from "lit-html";
import { live } from "lit-html/directives/live.js";
import { button, select } from "../../controls.ts";
import { type Controller, SPEEDS } from "../controller.ts";
import { VALUE_PATTERN } from "../model/action.ts";
import { type Algorithm, ALGORITHMS } from "../model/run.ts";
import type { Scenario } from "../model/scenarios.ts";

/** The choice of algorithm and scenario, and the link to the run. */
export function header(controller: Controller): TemplateResult {
  const { algorithm } = controller.run;
  const choice = (each: Algorithm): TemplateResult =>
    html`<button
      type="button"
      aria-pressed=${each === algorithm}
      @click=${() => controller.open(each)}
    >
      ${ALGORITHMS[each].protocol.words.name}
    </button>`;
  return html`<header>
    <div class="row">
      <div class="choices" role="group" aria-label="Algorithm">
        ${choice("raft")}${choice("paxos")}${choice("zab")}
      </div>
      ${scenarioChoice(controller, ALGORITHMS[algorithm].scenarios)}
      <div class="row">
        ${button({ label: "Reset", onClick: () => controller.open(algorithm) })}
        ${button({ label: "Copy link", onClick: () => void controller.copyLink() })}
      </div>
    </div>
    <p class="notice" role="status">${controller.notice || nothing}</p>
  </header>`;
}

/** The header of a playground that illustrates one section of a page. */
export function guidedHeader(
  controller: Controller,
  scenarios: readonly Scenario[],
): TemplateResult {
  const { algorithm, scenario } = controller.run;
  return html`<header>
    <div class="row title">
      ${scenarios.length > 1 ? scenarioChoice(controller, scenarios) : html`<h3>${scenario.title}</h3>`}
      ${button({ label: "Reset", onClick: () => controller.open(algorithm) })}
    </div>
    <p class="notice" role="status">${controller.notice || nothing}</p>
  </header>`;
}

function scenarioChoice(controller: Controller, scenarios: readonly Scenario[]): TemplateResult {
  const { algorithm, scenario } = controller.run;
  return select({
    name: "Scenario",
    values: scenarios,
    value: scenario,
    labelOf: ({ title }) => title,
    onChange: (chosen) => controller.open(algorithm, chosen),
  });
}

export function playback(controller: Controller): TemplateResult {
  const { isPlaying, run } = controller;
  return html`<div class="row playback">
    ${button({ label: "Step", isPrimary: true, onClick: () => controller.step() })}
    ${button({
      label: isPlaying ? "Stop" : "Play",
      onClick: () => (isPlaying ? controller.stop() : controller.play()),
    })}
    ${button({ label: "Back", isDisabled: !run.canUndo, onClick: () => controller.back() })}
    ${select<number>({
      name: "Speed",
      values: SPEEDS,
      value: controller.speed,
      labelOf: (speed) => `${speed}×`,
      onChange: (speed) => controller.setSpeed(speed),
    })}
  </div>`;
}

export function writeForm(controller: Controller): TemplateResult {
  const write = (event: Event): void => {
    event.preventDefault();
    controller.write();
  };
  return html`<form class="row" @submit=${write}>
    <input
      type="text"
      aria-label="Value"
      title="One to three letters or digits"
      required
      maxlength="3"
      autocapitalize="off"
      autocomplete="off"
      pattern=${VALUE_PATTERN}
      .value=${live(controller.value)}
      @input=${(event: Event) => (controller.value = (event.target as HTMLInputElement).value)}
    />
    <button>Write to ${controller.writeTarget}</button>
  </form>`;
}

/** The scenario's text, and the description of the last action. */
export function story({ run: { guide, cluster }, isPlaying }: Controller): TemplateResult {
  const position = guide && guide.chapters > 1 && `${guide.chapter} of ${guide.chapters}`;
  const hint = isPlaying ? "The cluster is running." : "Press Step or Play to continue.";
  return html`<div class="story card">
    <p class="guide" aria-live="polite">
      ${position ? html`<b>${position}</b>` : nothing}
      ${guide?.text ?? `${hint} Press a node to select it, and then crash, pause or disconnect it.`}
    </p>
    <p class="narration" aria-live="polite" aria-atomic="true">
      <span class="quiet" aria-hidden="true">t = ${cluster.nowMs} ms</span>
      ${cluster.sentences.join(" ")}
    </p>
  </div>`;
}
