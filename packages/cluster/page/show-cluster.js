import { html, nothing, render } from "lit-html";
import { Changes } from "./changes.js";
import { DeadLetters } from "./dead-letters.js";
import { follow } from "./follow.js";
import { clock } from "./format.js";
import { clusterPanels, facts, demoButton } from "./panels.js";
import { frame, healthPanel } from "./parts.js";
import { authorization, tokenField } from "./token.js";
import { TrafficCharts } from "./traffic.js";

/** @typedef {import("./parts.js").Content} Content */
/** @typedef {import("../src/gateway/administration/page-state.ts").PageState} State */

const MAX_EVENTS = 200;
const NO_TOKEN =
  "Open the link that `up` printed, or enter a token. That of `up` is in the file admin-token " +
  "in its data directory.";
const WRONG_TOKEN = `The gateway rejected this token. ${NO_TOKEN}`;

/**
 * Renders the dashboard with optional custom panels, and updates it every second.
 *
 * @template {State} S The state, including the application's fields.
 * @param {{
 *   name?: string,
 *   links?: Content,
 *   panels?: (state: S) => Content,
 *   facts?: (state: S) => Readonly<Record<string, string>>,
 *   settings?: Readonly<Record<string, string>>,
 * }} [own] `facts` adds key figures to the health summary. `settings` maps setting names to labels.
 */
export function showCluster({
  name = document.title,
  links = nothing,
  panels = () => nothing,
  facts: ownFacts = () => ({}),
  settings = {},
} = {}) {
  const title = document.title;
  /** The gateway's latest response. @type {S | undefined} */
  let last;
  /** The newest first. @type {State["events"]} */
  let events = [];
  /** The reason why the data is stale. @type {string | undefined} */
  let trouble;
  /** Why the last click on Metrics failed. */
  let metricsError = "";
  const traffic = new TrafficCharts();
  const { prefix = "" } = document.documentElement.dataset;
  const deadLetters = new DeadLetters(show);
  /** The requests of each control, which reports beside itself. @type {Map<string, Changes>} */
  const controls = new Map();

  const refresh = follow(
    () => `${prefix}/dashboard?event=${events[0]?.id ?? 0}&second=${traffic.lastSecond}`,
    (/** @type {S} */ state) => {
      const hasRecovered =
        state.health.level !== "bad" && (trouble || last?.health.level === "bad");
      if (hasRecovered) for (const changes of controls.values()) changes.dismiss();
      if (trouble) metricsError = "";
      trouble = undefined;
      last = state;
      events = [...state.events.toReversed(), ...events].slice(0, MAX_EVENTS);
      deadLetters.update(state);
      show();
      traffic.add(state.traffic, events);
    },
    (reason) => {
      trouble = reason;
      show();
    },
    () => {
      trouble = "authorization" in authorization() ? WRONG_TOKEN : NO_TOKEN;
      show();
    },
  );
  /** @type {import("./panels.js").Actions} */
  const actions = {
    changesOf(control) {
      const changes = controls.get(control) ?? new Changes(() => (show(), refresh()));
      controls.set(control, changes);
      return changes;
    },
    drill(changes, id, drill, action) {
      const path = `${prefix}/processes/${encodeURIComponent(id)}/${drill}`;
      void changes.send("POST", path, undefined, action);
    },
    set(changes, setting, value, action) {
      const body = { name: setting, value: String(value) };
      void changes.send("PATCH", `${prefix}/config`, body, action);
      show();
    },
  };

  /** @param {Event} event */
  async function openMetrics(event) {
    event.preventDefault();
    metricsError = await openWithToken(`${prefix}/metrics`);
    show();
  }

  function show() {
    const health =
      last && !trouble
        ? { ...last.health, steps: last.story, facts: { ...facts(last), ...ownFacts(last) } }
        : connectionHealth(last?.time, trouble);
    // Show problems in the title, so that they are visible in a background tab.
    document.title = health.level === "good" ? title : `${health.headline} – ${title}`;
    const head = {
      name,
      time: last?.time,
      trouble,
      links: html`${links}
        <a href="${prefix}/metrics" @click=${openMetrics}>Metrics</a>
        ${metricsError ? html`<p class="bad" role="alert">The metrics cannot be read: ${metricsError}</p>` : nothing}`,
    };
    const buttons = needsToken(trouble)
      ? tokenField(refresh)
      : last
        ? demoButton(last, actions)
        : nothing;
    const rest = last
      ? html`${traffic.elements(last.services.length > 0)}
        ${clusterPanels(last, events, actions, panels(last), settings, deadLetters.panel)}`
      : nothing;
    render(frame(head, html`${healthPanel(health, buttons)} ${rest}`), document.body);
  }
}

/**
 * Opens a path with the tab's token, which a navigation cannot send.
 *
 * @param {string} path
 * @returns {Promise<string>} The reason if that failed, or an empty string.
 */
async function openWithToken(path) {
  try {
    const response = await fetch(path, { headers: authorization(), credentials: "omit" });
    if (!response.ok) return `the gateway responded with status ${response.status}.`;
    location.assign(URL.createObjectURL(await response.blob()));
    return "";
  } catch {
    return "the gateway did not respond.";
  }
}

/** @param {string | undefined} trouble */
function needsToken(trouble) {
  return trouble === NO_TOKEN || trouble === WRONG_TOKEN;
}

/**
 * @param {string | undefined} time Time of the data on the page.
 * @param {string | undefined} trouble
 * @returns {Parameters<typeof healthPanel>[0]}
 */
function connectionHealth(time, trouble) {
  if (!trouble) return { level: "good", headline: "Connecting to the gateway…", explanation: "" };
  if (needsToken(trouble))
    return { level: "warning", headline: "The dashboard needs a token", explanation: trouble };
  const since = time ? ` The data shown is from ${clock(time)} UTC.` : "";
  return { level: "bad", headline: "The gateway is not responding", explanation: trouble + since };
}
