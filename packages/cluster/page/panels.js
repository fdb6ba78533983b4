import { html, nothing } from "lit-html";
import { counted, milliseconds, whole } from "./format.js";
import { button, eventList, panel, processName, replica, table, toggle } from "./parts.js";

/** @typedef {import("../src/gateway/administration/page-state.ts").PageState} State */
/** @typedef {import("../src/gateway/administration/page-state.ts").ProcessView} Process */
/** @typedef {import("./changes.js").Changes} Changes */
/**
 * @typedef {object} Actions
 * @property {(control: string) => Changes} changesOf
 * @property {(changes: Changes, id: string, drill: string, action: string) => void} drill
 * @property {(changes: Changes, name: string, value: boolean, action: string) => void} set
 */

/** The column of buttons has no heading. */
const BUTTONS = { name: "", className: "buttons" };
/** With more shards, the table of nodes takes the full width of the page. */
const MAX_SHARDS_BESIDE_EVENTS = 3;

/**
 * Renders all panels except health and traffic.
 *
 * @param {State} state
 * @param {State["events"]} events the newest first
 * @param {Actions} actions
 * @param {import("./parts.js").Content} own The application's panels.
 * @param {Readonly<Record<string, string>>} labels Display names of settings.
 * @param {import("./parts.js").Content} deadLetters The panel of dead letters.
 */
export function clusterPanels(state, events, actions, own, labels, deadLetters) {
  const narrow = { className: "narrow" };
  const { services, others, nodeParts = [] } = state;
  const queue = nodeParts.find(({ name }) => name === "queue");
  return html`
    ${panel("Nodes", nodeTable(state, actions), { className: state.shards.length > MAX_SHARDS_BESIDE_EVENTS ? "full" : "wide" })}
    ${panel("Alerts and events", alertsAndEvents(state, events), { className: "narrow tall", note: "UTC" })}
    ${
      services.length > 0
        ? panel("Services", serviceTable(state, actions), { className: "wide" })
        : nothing
    }
    ${own} ${queue ? panel("Jobs", jobTable(queue), { className: "wide" }) : nothing}
    ${nodeParts.length > 0 ? panel("Other parts", partTable(state), narrow) : nothing}
    ${deadLetters} ${panel("Locks", lockTable(state), narrow)}
    ${others.length > 0 ? panel("Other processes", otherTable(state, actions), narrow) : nothing}
    ${panel("Settings", settings(state, actions, labels), narrow)}
  `;
}

/** Returns the key figures shown next to the health summary. @param {State} state */
export function facts({ nodes, shards, services }) {
  const led = shards.filter(({ name }) =>
    nodes.some((node) => node.replicas[name]?.role === "leader"),
  );
  /** @type {(all: readonly Process[], healthy: string) => string} */
  const fraction = (all, healthy) =>
    `${all.filter((each) => each.state === healthy).length} of ${all.length}`;
  return {
    "nodes up": fraction(nodes, "up"),
    "shards with a leader": `${led.length} of ${shards.length}`,
    ...(services.length > 0 && { "services healthy": fraction(services, "healthy") }),
  };
}

/**
 * Renders the demo's main button, which kills the node that leads the most shards.
 *
 * @param {State} state
 * @param {Actions} actions
 */
export function demoButton({ isDemo, nodes }, { drill, changesOf }) {
  const [first] = nodes.toSorted((one, other) => ledBy(other) - ledBy(one));
  if (!isDemo || !first) return nothing;
  const hasLeader = ledBy(first) > 0;
  const isHealthy =
    hasLeader && nodes.every(({ state, faults }) => state === "up" && !faults?.length);
  const changes = changesOf("leader");
  const target = `${first.id}, which leads ${counted(ledBy(first), "shard")}`;
  const label = `Kill ${hasLeader ? target : "the leader"}`;
  return html`
    <p class="actions">
      ${button(label, () => drill(changes, first.id, "kill", `Kill ${first.id}`), { className: "main", isOff: !isHealthy })}
      <span class="hint">It restarts automatically.</span>
    </p>
    ${changes.notice}
  `;
}

/** @param {State["nodes"][number]} node */
function ledBy({ replicas, faults }) {
  if (faults?.length) return 0;
  return Object.values(replicas).filter(({ role }) => role === "leader").length;
}

/**
 * @param {State} state
 * @param {Actions} actions
 */
function nodeTable({ nodes, shards, isDemo }, actions) {
  const groups = shards.map(({ name, term }) => `${name}, term\u00a0${term}`);
  const columns = ["Node", ...groups, { name: "Restarts", isNumber: true, className: "spare" }];
  const rows = nodes.map((node) => [
    nameOf(node),
    ...shards.map(({ name }) => replicaOf(node, name)),
    whole(node.restarts),
    ...(isDemo ? [drillButtons(node, actions)] : []),
  ]);
  return table(isDemo ? [...columns, BUTTONS] : columns, rows);
}

/**
 * @param {State["nodes"][number]} node
 * @param {string} shard
 */
function replicaOf({ state, faults = [], replicas }, shard) {
  // The last report of a paused node is outdated at once.
  const excuse = state === "starting" ? state : faults[0];
  return excuse ? html`<span class="replica">${excuse}</span>` : replica(replicas[shard]);
}

/**
 * @param {State} state
 * @param {Actions} actions
 */
function serviceTable({ services, isDemo }, actions) {
  const numbers = ["Requests", "Failures", "Retries", "Queue", "Processing", "Transmission", "p99"];
  const columns = ["Service", ...numbers.map((name) => ({ name, isNumber: true }))];
  const rows = services.map((service) => {
    const { picks, failures, retries, priority = 0 } = service;
    const requests = picks === 0 && priority > 0 ? "standby" : whole(picks);
    const { queueMs, processingMs, transmissionMs, p99Ms } = service.latency;
    return [
      nameOf(service, "healthy"),
      requests,
      ...[failures, retries].map(whole),
      ...[queueMs, processingMs, transmissionMs, p99Ms].map(milliseconds),
      ...(isDemo ? [drillButtons(service, actions)] : []),
    ];
  });
  return table(isDemo ? [...columns, BUTTONS] : columns, rows);
}

/**
 * @param {State} state
 * @param {State["events"]} events
 */
function alertsAndEvents({ alerts }, events) {
  const firing = alerts.map(({ text, since }) => ({ time: since, text, level: "error" }));
  return html`${firing.length > 0 ? eventList(firing, "alerts") : nothing} ${eventList(events)}`;
}

/** @param {State} state */
function partTable({ nodeParts = [] }) {
  const rows = nodeParts.map(({ name, leader = "–", isLeaderMissing, nodes }) => [
    name,
    isLeaderMissing ? "none" : leader,
    nodes.join(", "),
  ]);
  return table(["Part", "Leader", "Reported by"], rows);
}

/** @param {import("../src/gateway/part-status.ts").PartStatus} queue */
function jobTable({ backlog }) {
  const numbers = ["Waiting", "Running", "Delayed", "Retrying", "Dead letters"];
  const columns = ["Topic", "Group", ...numbers.map((name) => ({ name, isNumber: true }))];
  const rows = (backlog ?? []).map((jobs) => {
    const counts = [jobs.waiting, jobs.running, jobs.delayed, jobs.retrying, jobs.deadLetters];
    return [jobs.topic, jobs.group, ...counts.map(whole)];
  });
  return table(columns, rows, backlog ? "No worker has run yet." : "The jobs are not counted yet.");
}

/** @param {State} state */
function lockTable({ locks }) {
  const rows = (locks ?? []).flatMap(({ name, holders, waiting }) =>
    holders.map(({ holder, token }) => [name, holder, token, whole(waiting)]),
  );
  const numbers = ["Token", "Waiting"].map((name) => ({ name, isNumber: true }));
  const whenEmpty = locks ? "No locks are held." : "The locks cannot be read right now.";
  return table(["Lock", "Holder", ...numbers], rows, whenEmpty);
}

/**
 * @param {State} state
 * @param {Actions} actions
 */
function otherTable({ others, isDemo }, actions) {
  const rows = others.map((process) => [
    nameOf(process),
    ...(isDemo ? [drillButtons(process, actions)] : []),
  ]);
  return table(isDemo ? ["Process", BUTTONS] : ["Process"], rows);
}

/**
 * Renders boolean settings as switches and string settings as text.
 *
 * @param {State} state
 * @param {Actions} actions
 * @param {Readonly<Record<string, string>>} labels
 */
function settings({ config }, { set, changesOf }, labels) {
  if (config === undefined) return html`<p class="empty">The settings have not been read yet.</p>`;
  const all = settingsIn(config).map(([name, value]) => {
    const label = labels[name] ?? name;
    if (typeof value !== "boolean") return html`<p>${label}: ${value}</p>`;
    const changes = changesOf(`setting ${name}`);
    const action = `Turn ${value ? "off" : "on"} "${label}"`;
    const progress = changes.isPending ? "Saving…" : "";
    return html`<div>
      ${toggle(label, value, (isOn) => set(changes, name, isOn, action))}
      <span class="hint" aria-live="polite">${progress}</span> ${changes.notice}
    </div>`;
  });
  return html`${all.length > 0 ? all : "None. "}
    <p class="empty">These settings apply to all processes.</p>`;
}

/**
 * Flattens settings to dotted names, such as `features.acceptOrders`.
 *
 * @param {unknown} config
 * @param {string} [prefix]
 * @returns {[name: string, value: boolean | string][]}
 */
function settingsIn(config, prefix = "") {
  if (typeof config !== "object" || config === null || Array.isArray(config)) return [];
  return Object.entries(config).flatMap(([key, value]) => {
    const name = prefix + key;
    const isLeaf = typeof value === "boolean" || typeof value === "string";
    return isLeaf ? [[name, value]] : settingsIn(value, `${name}.`);
  });
}

/**
 * @param {Process} process
 * @param {string} [healthy] The state that counts as healthy.
 */
function nameOf({ id, state, faults = [] }, healthy = "up") {
  if (faults.length > 0) return processName(id, "warning", faults.join(" and "));
  const isPlanned = state === "starting" || state === "restarting";
  return processName(id, state === healthy ? "good" : isPlanned ? "warning" : "bad", state);
}

/**
 * @param {Process} process
 * @param {Actions} actions
 */
function drillButtons({ id, faults = [] }, { drill, changesOf }) {
  const changes = changesOf(`process ${id}`);
  /** @type {(label: string, name: string, className?: string) => unknown} */
  const one = (label, name, className = "") => {
    const describes = `${label} ${id}`;
    return button(label, () => drill(changes, id, name, describes), { describes, className });
  };
  return html`<div class="actions">
      ${one("Kill", "kill")}
      ${faults.includes("paused") ? one("Resume", "resume", "undo") : one("Pause", "pause")}
      ${faults.includes("cut off") ? one("Reconnect", "reconnect", "undo") : one("Cut off", "cut-off")}
    </div>
    ${changes.notice}`;
}
