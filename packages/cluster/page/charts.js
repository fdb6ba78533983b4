import uPlot from "uplot";

/**
 * @typedef {object} Line
 * @property {string} label
 * @property {string} color the name of a CSS variable
 * @property {(value: number) => string} write
 * @property {boolean} [isFilled]
 */

/**
 * @typedef {object} Mark An event, drawn as a vertical line.
 * @property {number} time seconds since 1970
 * @property {string} color the name of a CSS variable
 */

const HEIGHT = 132;
/** Width of the time axis, in seconds. */
const SPAN_SECONDS = 300;
/** Smaller values are clamped, because a logarithmic scale cannot show zero. */
const MIN_LOG_VALUE = 0.01;
/** uPlot's `Distr.Logarithmic`, a const enum that does not exist at run time. @type {any} */
const LOGARITHMIC = 3;
/** All charts on the page share one cursor. */
const cursorSync = uPlot.sync("page");

/** A time series chart. Its caption shows the latest values, or those under the cursor. */
export class TimeChart {
  /** The element to insert into the page. */
  element = document.createElement("figure");
  #lines;
  #scale;
  #formatTick;
  /** @type {HTMLElement[]} */
  #values = [];
  #plot = document.createElement("div");
  /** @type {uPlot | undefined} */
  #chart;
  /** The plotted data. @type {uPlot.AlignedData} */
  #data = [[]];
  /** @type {readonly (readonly (number | null)[])[]} */
  #lineValues = [];
  /** @type {readonly Mark[]} */
  #marks = [];

  /**
   * @param {string} title
   * @param {readonly Line[]} lines
   * @param {"linear" | "log"} [scale] of the values
   * @param {(value: number) => string} [formatTick] Formats the labels of the value axis.
   */
  constructor(title, lines, scale = "linear", formatTick = short) {
    this.#lines = lines;
    this.#scale = scale;
    this.#formatTick = formatTick;
    this.element.className = "chart";
    this.#plot.setAttribute("aria-hidden", "true"); // The caption has the same values.
    this.element.append(this.#caption(title), this.#plot);
    new ResizeObserver(() => this.#fit()).observe(this.#plot);
    const dark = matchMedia("(prefers-color-scheme: dark)");
    dark.addEventListener("change", () => this.#draw());
  }

  /**
   * @param {readonly number[]} times seconds since 1970, the oldest first
   * @param {readonly (readonly (number | null)[])[]} values of each line at each time
   * @param {readonly Mark[]} [marks]
   */
  show(times, values, marks = []) {
    const isLog = this.#scale === "log";
    /** @param {number | null} value */
    const drawn = (value) => (isLog && value !== null ? Math.max(MIN_LOG_VALUE, value) : value);
    const lines = values.map((each) => each.map(drawn));
    this.#data = /** @type {uPlot.AlignedData} */ ([times, ...lines]);
    this.#lineValues = values;
    this.#marks = marks;
    if (this.#chart) this.#chart.setData(this.#data);
    else this.#draw();
    this.#showValues(this.#chart?.cursor.idx);
  }

  /** @param {string} title */
  #caption(title) {
    const caption = document.createElement("figcaption");
    const heading = document.createElement("h2");
    heading.textContent = title;
    const list = document.createElement("dl");
    for (const { label, color } of this.#lines) {
      const entry = document.createElement("div");
      const [name, value] = [document.createElement("dt"), document.createElement("dd")];
      name.textContent = label;
      name.style.setProperty("--key", `var(${color})`);
      value.textContent = "–";
      entry.append(name, value);
      list.append(entry);
      this.#values.push(value);
    }
    caption.append(heading, list);
    return caption;
  }

  /** @param {number | null | undefined} at Index under the cursor. Defaults to the latest point. */
  #showValues(at) {
    const index = at ?? this.#data[0].length - 1;
    for (const [line, value] of this.#values.entries()) {
      const found = this.#lineValues[line]?.[index];
      value.textContent = typeof found === "number" ? this.#lines[line].write(found) : "–";
    }
  }

  #fit() {
    const width = this.#plot.clientWidth;
    if (width > 0 && this.#chart && width !== this.#chart.width) {
      this.#chart.setSize({ width, height: HEIGHT });
    }
  }

  /** Recreates the chart, because uPlot fixes its colors at creation. */
  #draw() {
    this.#chart?.destroy();
    const style = getComputedStyle(document.documentElement);
    /** @param {string} name */
    const color = (name) => style.getPropertyValue(name).trim();
    const axis = {
      stroke: color("--faint"),
      font: `11px ${style.fontFamily}`,
      grid: { stroke: color("--line"), width: 1 },
      ticks: { show: false },
    };
    const isLog = this.#scale === "log";
    /** @type {uPlot.Options} */
    const options = {
      width: this.#plot.clientWidth || 300,
      height: HEIGHT,
      padding: [8, 16, 0, 0],
      legend: { show: false },
      tzDate: (time) => uPlot.tzDate(new Date(time * 1_000), "Etc/UTC"),
      cursor: { sync: { key: cursorSync.key }, drag: { x: false, y: false }, y: false },
      scales: {
        x: { range: (_, _first, last) => spanUpTo(last || Date.now() / 1_000) },
        y: isLog
          ? {
              distr: LOGARITHMIC,
              range: (_, low, high) => [floorToDecade(low), ceilToDecade(high)],
            }
          : { range: (_, _low, high) => [0, Math.max(1, high * 1.1)] },
      },
      axes: [
        {
          ...axis,
          grid: { show: false },
          size: 24,
          space: 60,
          values: (_, times) =>
            times.map((time) => new Date(time * 1_000).toISOString().slice(11, 16)),
          incrs: [60, 120, 300, 600],
        },
        {
          ...axis,
          size: 56,
          space: 28,
          ...(isLog && { filter: decades, grid: { ...axis.grid, filter: decades } }),
          values: (_, values) =>
            values.map((value) => (value === null ? "" : this.#formatTick(value))),
        },
      ],
      series: [
        {},
        ...this.#lines.map(({ label, color: name, isFilled }) => ({
          label,
          stroke: color(name),
          width: 1.5,
          points: { show: false },
          ...(isFilled && { fill: `color-mix(in srgb, ${color(name)} 12%, transparent)` }),
        })),
      ],
      hooks: {
        setCursor: [(chart) => this.#showValues(chart.cursor.idx)],
        drawClear: [(chart) => this.#drawMarks(chart, color)],
      },
    };
    this.#chart = new uPlot(options, this.#data, this.#plot);
  }

  /**
   * @param {uPlot} chart
   * @param {(name: string) => string} color
   */
  #drawMarks(chart, color) {
    const { ctx, bbox } = chart;
    const { left, top, width, height } = bbox;
    ctx.save();
    ctx.lineWidth = devicePixelRatio;
    for (const mark of this.#marks) {
      const x = Math.round(chart.valToPos(mark.time, "x", true));
      if (x < left || x > left + width) continue;
      ctx.strokeStyle = color(mark.color);
      ctx.beginPath();
      ctx.moveTo(x, top);
      ctx.lineTo(x, top + height);
      ctx.stroke();
    }
    ctx.restore();
  }
}

/** @param {number} last @returns {[number, number]} */
function spanUpTo(last) {
  return [last - SPAN_SECONDS, last];
}

/** @param {number} value */
function short(value) {
  return value >= 1_000 ? `${value / 1_000}k` : String(Number(value.toPrecision(3)));
}

/** Keeps only powers of ten as axis ticks. @type {uPlot.Axis.Filter} */
function decades(_, values) {
  return values.map((value) => (Number.isInteger(Math.log10(value)) ? value : null));
}

/** Rounds down to a power of ten. @param {number} low */
function floorToDecade(low) {
  return 10 ** Math.floor(Math.log10(Math.max(MIN_LOG_VALUE, low || 1)));
}

/** Rounds up to a power of ten. @param {number} high */
function ceilToDecade(high) {
  return 10 ** Math.ceil(Math.log10(Math.max(1, high || 1) * 1.001));
}
