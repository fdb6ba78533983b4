/** With text of 14 units, this width leaves more than 11 px on a phone. */
export const WIDTH = 400;
export const MARGIN = 10;
export const LINE_HEIGHT = 18;

/** The mean width of a character in the widest common fallback font. */
const CHARACTER_WIDTH = 7.6;

/** The classes that color a shape: a node or a term, or the meaning of an event. */
export type Tone = "blue" | "orange" | "green" | "red" | "plain";

const TONES: readonly Tone[] = ["blue", "orange", "green", "red", "plain"];

// A picture paints its own background, so it is legible even if the page has the other scheme.
const STYLE = `
svg{--page:#fff;--ink:#1f2328;--rule:#c4cbd3;--plain:#59636e;--blue:#0b62c4;--orange:#a85400;--green:#17753a;--red:#c4222e}
@media (prefers-color-scheme:dark){svg{--page:#161b22;--ink:#e6edf3;--rule:#48515c;--plain:#a3adb8;--blue:#6cb6ff;--orange:#f2a950;--green:#62cc7b;--red:#ff8a82}}
${TONES.map((tone) => `.${tone}{--tone:var(--${tone})}`).join("")}
text{font:14px Arial,Helvetica,sans-serif;fill:var(--tone,var(--ink));text-anchor:middle}
.start{text-anchor:start}.bold{font-weight:700}
.halo{paint-order:stroke;stroke:var(--page);stroke-width:6;stroke-linejoin:round}
.page{fill:var(--page)}.rule{fill:none;stroke:var(--rule)}
.line{fill:none;stroke:var(--tone,var(--ink));stroke-width:1.5}.dashed{stroke-dasharray:4 3}.thick{stroke-width:12}
.solid{fill:var(--tone,var(--ink))}.tint{fill:var(--tone);fill-opacity:.13;stroke:var(--tone)}
`;

/** A complete SVG file. */
export function picture(title: string, height: number, shapes: readonly string[]): string {
  const size = `width="${WIDTH}" height="${height}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" ${size} viewBox="0 0 ${WIDTH} ${height}" role="img">`,
    `<title>${escaped(title)}</title>`,
    `<style>${STYLE}</style>`,
    `<rect class="page" ${size} rx="8"/>`,
    ...shapes,
    "</svg>\n",
  ].join("\n");
}

export function widthOf(content: string): number {
  return Math.ceil(Math.max(...content.split("\n").map(({ length }) => length)) * CHARACTER_WIDTH);
}

/** One line of text whose vertical middle is at `y`. It is centered, unless its class is `start`. */
export function text(x: number, y: number, content: string, classes: string = ""): string {
  return `<text class="${classes}" x="${rounded(x)}" y="${rounded(y + 5)}">${escaped(content)}</text>`;
}

export function path(commands: readonly (string | number)[], classes: string): string {
  const data = commands.map((part) => (typeof part === "number" ? rounded(part) : part));
  return `<path class="${classes}" d="${data.join(" ")}"/>`;
}

export function dot(x: number, y: number, radius: number, classes: string): string {
  return `<circle class="${classes}" cx="${rounded(x)}" cy="${rounded(y)}" r="${radius}"/>`;
}

export function arrow(x1: number, y1: number, x2: number, y2: number, tone?: Tone): string {
  const length = Math.hypot(x2 - x1, y2 - y1);
  const [dx, dy] = [(x2 - x1) / length, (y2 - y1) / length];
  const [x, y] = [x2 - 9 * dx, y2 - 9 * dy];
  const head = ["M", x2, y2, "L", x - 4 * dy, y + 4 * dx, x + 4 * dy, y - 4 * dx, "Z"];
  const color = tone ? ` ${tone}` : "";
  return path(["M", x1, y1, "L", x, y], `line${color}`) + path(head, `solid${color}`);
}

export function boxHeight(content: string): number {
  return content.split("\n").length * LINE_HEIGHT + 8;
}

/** An opaque box around lines of text, centered on `x`. */
export function box(x: number, top: number, width: number, content: string, tone: Tone): string {
  const outline = `x="${rounded(x - width / 2)}" y="${top}" width="${width}" height="${boxHeight(content)}" rx="5"`;
  return [
    `<rect class="page" ${outline}/><rect class="tint ${tone}" ${outline}/>`,
    ...content.split("\n").map((line, at) => text(x, top + 13 + at * LINE_HEIGHT, line)),
  ].join("");
}

/** Rounding hides the differences between engines in the last bits of `Math.sin`. */
function rounded(value: number): number {
  return Math.round(value * 10) / 10;
}

function escaped(content: string): string {
  return content.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
