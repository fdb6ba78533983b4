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

const WIDTH = 720;
const LABEL_WIDTH = 250;
const FIGURE_WIDTH = 80;
const BAR_HEIGHT = 18;
const ROW_HEIGHT = 24;
const TITLE_HEIGHT = 36;
const SUBTITLE_HEIGHT = 18;
const GAP = 10;

/** Draws stacked horizontal bar charts as one SVG that is readable on light and dark pages. */
export function barCharts(charts: readonly Chart[]): string {
  const parts: string[] = [];
  let top = 0;
  for (const { title, subtitle, bars } of charts) {
    parts.push(text(8, top + 24, title, 'font-weight="600"'));
    if (subtitle) {
      top += SUBTITLE_HEIGHT;
      parts.push(text(8, top + 24, subtitle, 'fill="#566070"'));
    }
    const greatest = Math.max(...bars.map(({ value }) => value), Number.EPSILON);
    for (const [index, bar] of bars.entries()) {
      const y = top + TITLE_HEIGHT + index * ROW_HEIGHT;
      const length = (bar.value / greatest) * (WIDTH - LABEL_WIDTH - FIGURE_WIDTH - 16);
      const fill = bar.peer ? "#8b95a5" : "#2f6fde";
      const size = `width="${length.toFixed(1)}" height="${BAR_HEIGHT}"`;
      const rounded = figure(Number(bar.value.toPrecision(3)));
      parts.push(
        text(LABEL_WIDTH, y + 14, bar.name, 'text-anchor="end"'),
        `<rect x="${LABEL_WIDTH + 8}" y="${y}" ${size} fill="${fill}"/>`,
        text(LABEL_WIDTH + 14 + Math.round(length), y + 14, rounded),
      );
    }
    top += TITLE_HEIGHT + bars.length * ROW_HEIGHT + GAP;
  }
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${top}" role="img">`,
    `<rect width="${WIDTH}" height="${top}" fill="#ffffff"/>`,
    `<g font-family="system-ui, sans-serif" font-size="13" fill="#1c2330">`,
    ...parts,
    "</g>",
    "</svg>",
    "",
  ].join("\n");
}

function text(x: number, y: number, content: string, attributes = ""): string {
  const escaped = content.replaceAll("&", "&amp;").replaceAll("<", "&lt;");
  return `<text x="${x}" y="${y}" ${attributes}>${escaped}</text>`;
}
