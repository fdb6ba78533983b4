import { html, nothing } from "lit-html";
import { counted, milliseconds, whole } from "./format.js";
import { button, eventList, panel, processName, replica, table, toggle } from "./parts.js";

/** @typedef {import("../src/gateway/administration/page-state.ts").PageState} State */
/** @typedef {import("../src/gateway/administration/page-state.ts").ProcessView} Process */
/**
 * @typedef {object} Actions
 * @property {(id: string, fault: string) => void} drill
 * @property {(name: string, value: boolean) => void} set
 */

/** The column of buttons has no heading. */
const BUTTONS = { name: "", className: "buttons" };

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
    ${panel("Nodes", nodeTable(state, actions), { className: "wide" })}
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
export function demoButton({ isDemo, nodes }, { drill }) {
  const [first] = nodes.toSorted((one, other) => ledBy(other) - ledBy(one));
  if (!isDemo || !first) return nothing;
  const hasLeader = ledBy(first) > 0;
  const isHealthy = hasLeader && nodes.every(({ state }) => state === "up");
  const target = `${first.id}, which leads ${counted(ledBy(first), "shard")}`;
  const label = `Kill ${hasLeader ? target : "the leader"}`;
  return html`
    <p class="actions">
      ${button(label, () => drill(first.id, "kill"), { className: "main", isOff: !isHealthy })}
      <span class="hint">It restarts automatically.</span>
    </p>
  `;
}

/** @param {State["nodes"][number]} node */
function ledBy({ replicas }) {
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
    ...shards.map(({ name }) => replica(node.replicas[name])),
    whole(node.restarts),
    ...(isDemo ? [faults(node, actions)] : []),
  ]);
  return table(isDemo ? [...columns, BUTTONS] : columns, rows);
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
      ...(isDemo ? [faults(service, actions)] : []),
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
    ...(isDemo ? [faults(process, actions)] : []),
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
function settings({ config }, { set }, labels) {
  if (config === undefined) return html`<p class="empty">The settings have not been read yet.</p>`;
  const all = settingsIn(config).map(([name, value]) => {
    const label = labels[name] ?? name;
    return typeof value === "boolean"
      ? toggle(label, value, (isOn) => set(name, isOn))
      : html`<p>${label}: ${value}</p>`;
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
function nameOf({ id, state, drill }, healthy = "up") {
  return processName(id, drill ? "warning" : state === healthy ? "good" : "bad", drill ?? state);
}

/**
 * @param {Process} process
 * @param {Actions} actions
 */
function faults({ id, drill: present }, { drill }) {
  /** @type {(label: string, fault: string) => unknown} */
  const fault = (label, name) =>
    button(label, () => drill(id, name), { describes: `${label} ${id}` });
  return html`<div class="actions">
    ${fault("Kill", "kill")}
    ${present === "paused" ? fault("Resume", "resume") : fault("Pause", "pause")}
    ${present === "cut off" ? fault("Reconnect", "reconnect") : fault("Cut off", "cut-off")}
  </div>`;
}
