import { html, nothing, render, type TemplateResult } from "lit-html";
import { adoptStyles, button, colorStyle, formatPercent, select, slider } from "../controls.ts";
import styles from "./balancing.css";
import {
  CLIENTS,
  type Conditions,
  MEAN_SERVICE_MS,
  measure,
  MEASURED_MS,
  type Outcome,
  POLICIES,
  type Policy,
} from "./experiment.ts";
import { queuePicture, serverColor } from "./queue-picture.ts";
import { Replay, SLOW_MOTION } from "./replay.ts";

const POSITIONS = ["First policy", "Second policy"];
const SLOWDOWNS = [1, 1.5, 2, 3, 5, 10];
const REQUEST_RATES = [50, 100, 150, 200, 250, 300, 350, 400];
const PERCENTILES = [
  ["p50", "p50Ms"],
  ["p99", "p99Ms"],
  ["p99.9", "p999Ms"],
] as const;

interface Settings extends Conditions {
  readonly policies: readonly Policy[];
}

type Update = (change: Partial<Settings>) => void;

export function mount(root: ShadowRoot, signal: AbortSignal): void {
  adoptStyles(root, styles);
  let settings: Settings = {
    slowdowns: [5, 1, 1, 1, 1],
    requestsPerSecond: 150,
    seed: 1,
    policies: ["round-robin", "adaptive"],
  };
  let outcomes: readonly Outcome[] = [];
  const replay = new Replay(root.host, signal, drawFrame);

  function update(change: Partial<Settings>): void {
    settings = { ...settings, ...change };
    outcomes = settings.policies.map((policy) => measure(policy, settings));
    render(page(settings, outcomes, update), root);
    drawFrame();
  }

  function drawFrame(): void {
    render(replay.controls(), root.querySelector<HTMLElement>(".replay")!);
    for (const [at, place] of root.querySelectorAll<HTMLElement>(".queues").entries()) {
      render(queuePicture(outcomes[at]!, settings.slowdowns, replay.nowMs), place);
    }
  }

  update({});
}

function page(settings: Settings, outcomes: readonly Outcome[], update: Update): TemplateResult {
  const contender = (policy: Policy, at: number): TemplateResult =>
    html`<div class="contender card">
      ${select({
        name: POSITIONS[at]!,
        values: Object.keys(POLICIES) as Policy[],
        value: policy,
        labelOf: String,
        onChange: (chosen) => update({ policies: settings.policies.with(at, chosen) }),
      })}
      <div class="queues"></div>
    </div>`;
  return html`<section class="frame" aria-label="Load balancing playground">
    <div class="replay"></div>
    <div class="race">${settings.policies.map(contender)}</div>
    ${conditions(settings, update)}
    <p class="summary card" aria-live="polite">${summary(settings, outcomes)}</p>
    ${outcomes.map((outcome, at) => result(outcome, outcomes, settings, at))}
    <p class="footnote quiet">
      Both policies get the same ${MEASURED_MS / 1_000} seconds of requests from ${CLIENTS} clients,
      after a warm-up. Each dot is a request, replayed ${SLOW_MOTION} times slower. A server handles
      one request at a time and queues the rest. Timeouts and outlier detection are off. p99 is the
      latency that 99% of the requests stay below.
    </p>
  </section>`;
}

function conditions(
  { slowdowns, requestsPerSecond, seed }: Settings,
  update: Update,
): TemplateResult {
  const server = (value: number, at: number): TemplateResult =>
    slider({
      name: `Server ${at + 1}`,
      values: SLOWDOWNS,
      value,
      labelOf: (slowdown) => `${slowdown * MEAN_SERVICE_MS} ms`,
      onChange: (slowdown) => update({ slowdowns: slowdowns.with(at, slowdown) }),
    });
  return html`<div role="group" aria-label="Mean time per request">
      <h3>Mean time per request</h3>
      ${slowdowns.map(server)}
    </div>
    <div class="traffic">
      <h3>Requests per second</h3>
      ${slider({
        name: "Rate",
        values: REQUEST_RATES,
        value: requestsPerSecond,
        labelOf: (rate) => `${rate}/s`,
        onChange: (rate) => update({ requestsPerSecond: rate }),
      })}
      <p class="quiet">
        Together, the servers can handle
        ${Math.round(slowdowns.reduce((sum, each) => sum + 1_000 / (each * MEAN_SERVICE_MS), 0))}
        per second.
      </p>
      ${button({ label: "New random traffic", onClick: () => update({ seed: seed + 1 }) })}
    </div>`;
}

/** One policy's outcome. The bars of all outcomes have the same scale. */
function result(
  outcome: Outcome,
  all: readonly Outcome[],
  { slowdowns }: Conditions,
  position: number,
): TemplateResult {
  const maxShare = Math.max(...all.flatMap(({ servers }) => servers.map(({ share }) => share)));
  const maxMs = Math.max(...all.map(({ p999Ms }) => p999Ms));
  return html`<div class="result card" role="group" aria-label=${POSITIONS[position]!}>
    <h3>${outcome.policy}</h3>
    <p class="quiet">${POLICIES[outcome.policy]}</p>
    <h3>Share of the requests</h3>
    <ul>
      ${outcome.servers.map(({ share, isOverloaded }, at) =>
        bar(
          `Server ${at + 1}`,
          formatPercent(share),
          share / maxShare,
          serverColor(slowdowns[at]!),
          isOverloaded,
        ),
      )}
    </ul>
    <h3>Latency</h3>
    <ul>
      ${PERCENTILES.map(([label, key]) =>
        bar(label, formatDuration(outcome[key]), outcome[key] / maxMs, colorStyle(4)),
      )}
    </ul>
  </div>`;
}

function bar(
  label: string,
  value: string,
  fraction: number,
  color: string,
  isOverloaded: boolean = false,
): TemplateResult {
  return html`<li class="bar" style="${color}; --fraction: ${fraction}">
    <span>${label}</span>
    <span class="track"><i></i>${isOverloaded ? html`<em>overloaded</em>` : nothing}</span>
    <b>${value}</b>
  </li>`;
}

function summary({ slowdowns }: Conditions, outcomes: readonly Outcome[]): string {
  const slowest = slowdowns.indexOf(Math.max(...slowdowns));
  const isEven = new Set(slowdowns).size === 1;
  const sentences = outcomes.map(({ policy, servers, p99Ms }) => {
    const share = `server ${slowest + 1} gets ${formatPercent(servers[slowest]!.share)} of the requests, and `;
    const overload = servers.some(({ isOverloaded }) => isOverloaded)
      ? " An overloaded server’s queue grows for as long as the traffic lasts."
      : "";
    return `With ${policy}, ${isEven ? "" : share}p99 is ${formatDuration(p99Ms)}.${overload}`;
  });
  const speeds = isEven ? "All servers are equally fast." : `Server ${slowest + 1} is the slowest.`;
  return [speeds, ...sentences].join(" ");
}

function formatDuration(ms: number): string {
  return ms < 999.5 ? `${Math.round(ms)}\u00a0ms` : `${(ms / 1_000).toFixed(1)}\u00a0s`;
}
