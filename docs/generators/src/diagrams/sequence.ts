import {
  arrow,
  box,
  boxHeight,
  MARGIN,
  path,
  picture,
  text,
  type Tone,
  WIDTH,
  widthOf,
} from "./svg.ts";

interface MessageRow {
  readonly kind: "message";
  readonly from: string;
  readonly label: string;
  readonly targets: { readonly to: string; readonly isLost: boolean }[];
}

type Row =
  | MessageRow
  | { readonly kind: "note"; readonly lane: string; readonly label: string; readonly tone: Tone }
  | { readonly kind: "heading"; readonly label: string };

const MESSAGE_HEIGHT = 31;
const HEADING_HEIGHT = 32;
const GAP = 8;

/** Records the events of a run, and draws them from top to bottom with one lane per participant. */
export class Sequence {
  readonly #lanes: readonly string[];
  readonly #rows: Row[] = [];

  constructor(lanes: readonly string[]) {
    this.#lanes = lanes;
  }

  /** Consecutive copies of one message share a row, with an arrowhead for each receiver. */
  message(from: string, to: string, label: string, isLost: boolean = false): void {
    const last = this.#rows.at(-1);
    const isCopy = last?.kind === "message" && last.from === from && last.label === label;
    if (isCopy && last.targets.every((each) => each.to !== to)) last.targets.push({ to, isLost });
    else this.#rows.push({ kind: "message", from, label, targets: [{ to, isLost }] });
  }

  note(lane: string, label: string, tone: Tone = "plain"): void {
    this.#rows.push({ kind: "note", lane, label, tone });
  }

  heading(label: string): void {
    this.#rows.push({ kind: "heading", label });
  }

  draw(title: string): string {
    const shapes: string[] = [];
    let top = 44;
    for (const row of this.#rows) {
      if (row.kind === "message") {
        shapes.push(...this.#drawMessage(row, top));
        top += MESSAGE_HEIGHT;
      } else if (row.kind === "note") {
        const width = widthOf(row.label) + 14;
        shapes.push(box(within(this.#x(row.lane), width), top + 2, width, row.label, row.tone));
        top += boxHeight(row.label) + GAP;
      } else {
        shapes.push(box(WIDTH / 2, top + 2, WIDTH - 2 * MARGIN, row.label, "blue"));
        top += HEADING_HEIGHT;
      }
    }
    const lanes = this.#lanes.flatMap((lane) => [
      text(this.#x(lane), 22, lane, "bold"),
      path(["M", this.#x(lane), 36, "V", top + 4], "rule"),
    ]);
    return picture(title, top + 4 + MARGIN, [...lanes, ...shapes]);
  }

  #drawMessage({ from, label, targets }: MessageRow, top: number): string[] {
    const start = this.#x(from);
    const y = top + 23;
    const ends = targets.map(({ to }) => this.#x(to));
    const middle = (Math.min(start, ...ends) + Math.max(start, ...ends)) / 2;
    const arrows = targets
      .toSorted((a, b) => Number(b.isLost) - Number(a.isLost))
      .map(({ to, isLost }) =>
        isLost ? lostArrow(start, this.#x(to), y) : arrow(start, y, this.#x(to), y),
      );
    return [text(within(middle, widthOf(label)), top + 10, label, "halo"), ...arrows];
  }

  #x(lane: string): number {
    const index = this.#lanes.indexOf(lane);
    if (index < 0) throw new Error(`unknown lane ${lane}`);
    const inset = this.#lanes.length === 2 ? 90 : 56;
    return inset + (index * (WIDTH - 2 * inset)) / (this.#lanes.length - 1);
  }
}

/** A dashed line that ends in a cross before it reaches its receiver. */
function lostArrow(from: number, to: number, y: number): string {
  const x = to - Math.sign(to - from) * 24;
  const cross = ["M", x - 5, y - 5, "l 10 10 m 0 -10 l -10 10"];
  return path(["M", from, y, "H", x], "line dashed red") + path(cross, "line red");
}

/** The nearest center at which something of this width stays inside the picture. */
function within(x: number, width: number): number {
  return Math.min(Math.max(x, MARGIN + width / 2), WIDTH - MARGIN - width / 2);
}
