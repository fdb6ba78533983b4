import { figure } from "./report.ts";

interface Bar {
  readonly name: string;
  readonly value: number;
  /** Peers are drawn in gray. */
  readonly peer: boolean;
}

/** A group of bars on one linear scale that starts at zero. */
interface Chart {
  readonly title: string;
  readonly subtitle?: string;
  readonly bars: readonly Bar[];
}

/** About the width of a phone's text column, so that the labels are not scaled down much there. */
const WIDTH = 360;
/** The width on a screen that has room, in px. */
const DISPLAY_WIDTH = 440;
const MARGIN = 10;
const FONT_SIZE = 13;
const LINE_HEIGHT = 17;
/** The number of bold characters that fit on a line, even in a wide font. */
const LINE_CHARACTERS = 40;
const BAR_HEIGHT = 9;
const ROW_HEIGHT = 33;
const STYLE = [
  "svg{--page:#fff;--ink:#1c2330;--quiet:#566070;--ours:#2f6fde;--peer:#8b95a5}",
  "@media (prefers-color-scheme:dark){svg{--page:#161b22;--ink:#e6edf3;--quiet:#a3adb8;--ours:#6cb6ff;--peer:#6e7887}}",
  ".page{fill:var(--page)}g{fill:var(--ink)}.quiet{fill:var(--quiet)}.ours{fill:var(--ours)}.peer{fill:var(--peer)}",
].join("\n");

/** Draws stacked horizontal bar charts as one SVG that follows the page's color scheme. */
export function barCharts(charts: readonly Chart[]): string {
  const parts: string[] = [];
  let top = MARGIN;
  const addLines = (content: string, attributes: string): void => {
    for (const line of wrapped(content)) {
      parts.push(text(MARGIN, top + FONT_SIZE, line, attributes));
      top += LINE_HEIGHT;
    }
  };
  for (const { title, subtitle = "", bars } of charts) {
    addLines(title, 'font-weight="600"');
    addLines(subtitle, 'class="quiet"');
    top += MARGIN / 2;
    const greatest = Math.max(...bars.map(({ value }) => value), Number.EPSILON);
    for (const bar of bars) {
      parts.push(...labelledBar(bar, greatest, top));
      top += ROW_HEIGHT;
    }
    top += MARGIN;
  }
  const size = `width="${DISPLAY_WIDTH}" height="${Math.round((top * DISPLAY_WIDTH) / WIDTH)}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${top}" ${size} role="img">`,
    `<style>${STYLE}</style>`,
    `<rect width="${WIDTH}" height="${top}" rx="6" class="page"/>`,
    `<g font-family="system-ui, sans-serif" font-size="${FONT_SIZE}">`,
    ...parts,
    "</g>",
    "</svg>",
    "",
  ].join("\n");
}

/** A line with the name and the value, and the bar below it. */
function labelledBar({ name, value, peer }: Bar, greatest: number, top: number): readonly string[] {
  const length = (value / greatest) * (WIDTH - 2 * MARGIN);
  const size = `width="${length.toFixed(1)}" height="${BAR_HEIGHT}"`;
  const rounded = figure(Number(value.toPrecision(3)));
  return [
    text(MARGIN, top + FONT_SIZE, name),
    text(WIDTH - MARGIN, top + FONT_SIZE, rounded, 'text-anchor="end"'),
    `<rect x="${MARGIN}" y="${top + LINE_HEIGHT}" ${size} class="${peer ? "peer" : "ours"}"/>`,
  ];
}

/** Breaks a text into lines between words. */
function wrapped(content: string): readonly string[] {
  return content.match(new RegExp(`\\S.{0,${LINE_CHARACTERS - 1}}(?= |$)|\\S+`, "g")) ?? [];
}

function text(x: number, y: number, content: string, attributes = ""): string {
  const escaped = content.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return `<text x="${x}" y="${y}" ${attributes}>${escaped}</text>`;
}
