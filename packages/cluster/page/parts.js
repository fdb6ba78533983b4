import { html, nothing } from "lit-html";
import { clock, whole } from "./format.js";

/** @typedef {import("lit-html").TemplateResult | typeof nothing | string | number | Node} Content */

/**
 * Renders the page: a header with the cluster's name and the time of the data, then `content`.
 *
 * @param {{ name: string, time: string | undefined, trouble: string | undefined, links?: Content }} head `trouble` is set while the data is stale.
 * @param {Content} content
 */
export function frame({ name, time, trouble, links = nothing }, content) {
  return html`
    <header>
      <svg viewBox="0 0 32 32" aria-hidden="true">
        <circle cx="16" cy="8" r="6" />
        <circle cx="8" cy="23" r="6" />
        <circle class="away" cx="24" cy="23" r="6" />
      </svg>
      <h1>${name}</h1>
      <p class=${trouble ? "clock old" : "clock"}>
        ${trouble ? "as of " : nothing}<time>${time ? clock(time) : "--:--:--"}</time> UTC
      </p>
    </header>
    <main class=${trouble ? "old" : ""}>
      ${content}
      <footer>${links}</footer>
    </main>
  `;
}

/**
 * Renders the health summary, with the events of the latest outage.
 *
 * @param {{
 *   level: "good" | "warning" | "bad",
 *   headline: string,
 *   explanation: string,
 *   steps?: readonly { time: string, text: string, level?: string }[],
 *   facts?: Readonly<Record<string, string>>,
 * }} health `facts` are shown while there are no steps
 * @param {Content} [actions]
 */
export function healthPanel(
  { level, headline, explanation, steps = [], facts = {} },
  actions = nothing,
) {
  return html`
    <section class="health ${level}" aria-label="Health">
      <div>
        <div role="status">
          <p class="headline">${headline}</p>
          <p>${explanation}</p>
        </div>
        ${actions}
      </div>
      ${steps.length > 0 ? html`<div class="story">${eventList(steps, "steps")}</div>` : factList(facts)}
    </section>
  `;
}

/** @param {Readonly<Record<string, string>>} facts */
function factList(facts) {
  return html`<dl class="facts">
    ${Object.entries(facts).map(
      ([name, fact]) =>
        html`<div>
          <dt>${name}</dt>
          <dd>${fact}</dd>
        </div>`,
    )}
  </dl>`;
}

/**
 * Renders a card with a heading.
 *
 * @param {string} title
 * @param {Content} content
 * @param {{ note?: Content, className?: string }} [more] `note` is shown next to the heading.
 */
export function panel(title, content, { note = nothing, className = "" } = {}) {
  return html`
    <section class="panel ${className}" aria-label=${title}>
      <div class="title">
        <h2>${title}</h2>
        <p>${note}</p>
      </div>
      ${content}
    </section>
  `;
}

/**
 * Renders events in the given order.
 *
 * @param {readonly { time: string, text: string, level?: string }[]} events
 * @param {string} [className]
 */
export function eventList(events, className = "events") {
  return html`
    <ol class=${className}>
      ${events.map(
        ({ time, text, level = "info" }) =>
          html`<li class=${level}>
            <time datetime=${time}>${clock(time)}</time><span>${text}</span>
          </li>`,
      )}
    </ol>
  `;
}

/**
 * Renders a table whose first column holds the row headers. On a phone, columns with the class
 * `spare` are hidden, and rows become blocks if there are more than five columns, or more than two
 * including buttons.
 *
 * @param {readonly (string | { name: string, isNumber?: boolean, className?: string })[]} columns
 * @param {readonly (readonly Content[])[]} rows
 * @param {string} [whenEmpty]
 */
export function table(columns, rows, whenEmpty = "None.") {
  if (rows.length === 0) return html`<p class="empty">${whenEmpty}</p>`;
  const all = columns.map((column) => (typeof column === "string" ? { name: column } : column));
  /** @param {number} at */
  const classOf = (at) => `${all[at]?.isNumber ? "number" : ""} ${all[at]?.className ?? ""}`.trim();
  const hasButtons = all.at(-1)?.className === "buttons";
  const isWide = all.length > (hasButtons ? 2 : 5);
  // Explicit roles keep the table readable by screen readers when CSS displays it as blocks.
  return html`
    <table role="table" class=${isWide ? "blocks" : ""}>
      <thead role="rowgroup">
        <tr role="row">
          ${all.map(({ name }, at) => html`<th role="columnheader" scope="col" class=${classOf(at)}>${name}</th>`)}
        </tr>
      </thead>
      <tbody role="rowgroup">
        ${rows.map(
          ([first, ...cells]) => html`
            <tr role="row">
              <th role="rowheader" scope="row">${first}</th>
              ${cells.map(
                (cell, at) =>
                  html`<td
                    role="cell"
                    class=${classOf(at + 1)}
                    data-column=${all[at + 1]?.name ?? ""}
                  >
                    ${cell}
                  </td>`,
              )}
            </tr>
          `,
        )}
      </tbody>
    </table>
  `;
}

/**
 * Renders a process's name with a status dot, and the status as text for screen readers.
 *
 * @param {string} id
 * @param {"good" | "warning" | "bad"} level
 * @param {string} state
 */
export function processName(id, level, state) {
  return html`<span class="process ${level}" title=${state}
    >${id}<span class="unseen">, ${state}</span></span
  >`;
}

/**
 * Renders a replica as the leader, or with its lag.
 *
 * @param {{ role: string, behind: number } | undefined} of `undefined` if its node is not responding.
 */
export function replica(of) {
  if (!of) return html`<span class="replica gone">no response</span>`;
  if (of.role === "leader") return html`<span class="replica leads">leads</span>`;
  const isBehind = of.behind > 0;
  return html`<span class="replica">${isBehind ? `${whole(of.behind)} behind` : "in sync"}</span>`;
}

/**
 * Renders a button that acts without confirmation. Use it only for reversible actions.
 *
 * @param {string} label
 * @param {() => void} press
 * @param {{ describes?: string, className?: string, isOff?: boolean }} [more] `describes` is the
 *   accessible name, for a label that is ambiguous on its own.
 */
export function button(label, press, { describes, className = "", isOff = false } = {}) {
  // With `disabled`, the button would lose the focus.
  return html`<button
    type="button"
    class=${className}
    aria-label=${describes ?? nothing}
    aria-disabled=${isOff ? "true" : nothing}
    @click=${isOff ? nothing : press}
  >
    ${label}
  </button>`;
}

/**
 * @param {string} label
 * @param {boolean} isOn
 * @param {(isOn: boolean) => void} turn
 */
export function toggle(label, isOn, turn) {
  return html`<button
    type="button"
    role="switch"
    aria-checked=${isOn ? "true" : "false"}
    @click=${() => turn(!isOn)}
  >
    <span class="track"></span>${label}
  </button>`;
}
