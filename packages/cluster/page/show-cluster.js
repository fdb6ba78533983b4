import { html, nothing, render } from "lit-html";
import { Changes } from "./changes.js";
import { follow } from "./follow.js";
import { clock } from "./format.js";
import { clusterPanels, facts, invitation } from "./panels.js";
import { frame, healthPanel } from "./parts.js";
import { TrafficCharts } from "./traffic.js";

/** @typedef {import("./parts.js").Content} Content */
/** @typedef {import("../src/gateway/administration/page-state.ts").PageState} State */

const MAX_EVENTS = 200;

/**
 * Shows all that the gateway's administration tells of its cluster, second by second, with panels of the program's own.
 *
 * @template {State} S the state with what the program adds to it
 * @param {{
 *   name?: string,
 *   links?: Content,
 *   panels?: (state: S) => Content,
 *   facts?: (state: S) => Readonly<Record<string, string>>,
 *   settings?: Readonly<Record<string, string>>,
 * }} [own] `facts`: numbers beside the health; `settings`: what switches are called, by the settings' names
 */
export function showCluster({
  name = document.title,
  links = nothing,
  panels = () => nothing,
  facts: ownFacts = () => ({}),
  settings = {},
} = {}) {
  const title = document.title;
  /** What the gateway said last. @type {S | undefined} */
  let last;
  /** The newest first. @type {State["events"]} */
  let events = [];
  /** Why what is shown is old. @type {string | undefined} */
  let trouble;
  const traffic = new TrafficCharts();

  const look = follow(
    () => `/dashboard?event=${events[0]?.id ?? 0}&second=${traffic.lastSecond}`,
    (/** @type {S} */ answer) => {
      trouble = undefined;
      last = answer;
      events = [...answer.events.toReversed(), ...events].slice(0, MAX_EVENTS);
      show();
      traffic.add(answer.traffic, events);
    },
    (reason) => {
      trouble = reason;
      show();
    },
  );
  const changes = new Changes(() => {
    show();
    look();
  });
  /** What the buttons do. */
  const actions = {
    /** @type {(id: string, fault: string) => void} */
    drill: (id, fault) =>
      void changes.send("POST", `/processes/${encodeURIComponent(id)}/${fault}`),
    /** @type {(name: string, value: boolean) => void} */
    set: (setting, value) =>
      void changes.send("PATCH", "/config", { name: setting, value: String(value) }),
  };

  function show() {
    const health =
      last && !trouble
        ? { ...last.health, steps: last.story, facts: { ...facts(last), ...ownFacts(last) } }
        : silence(last?.time, trouble);
    // Whoever has many windows open sees it there.
    document.title = health.level === "good" ? title : `${health.headline} – ${title}`;
    const head = {
      ...{ name, time: last?.time, trouble },
      links: html`${links} <a href="/metrics">Metrics</a>`,
    };
    const buttons = html`${last ? invitation(last, actions) : nothing} ${changes.notice}`;
    const rest = last
      ? html`${traffic.elements(last.services.length > 0)}
        ${clusterPanels(last, events, actions, panels(last), settings)}`
      : nothing;
    render(frame(head, html`${healthPanel(health, buttons)} ${rest}`), document.body);
  }
}

/**
 * @param {string | undefined} time of what is shown
 * @param {string | undefined} trouble
 * @returns {Parameters<typeof healthPanel>[0]}
 */
function silence(time, trouble) {
  if (!trouble) return { level: "good", headline: "Asking the gateway…", explanation: "" };
  const since = time ? ` What is shown is of ${clock(time)} UTC.` : "";
  return { level: "bad", headline: "The gateway does not answer", explanation: trouble + since };
}
