const WIDTH = 760;
const ROW_HEIGHT = 26;
const BARS = { left: 350, width: 330 };
const PHASES = [
  ["queue_ms", "queueing", "#a85400"],
  ["replication_ms", "replication", "#17753a"],
  ["apply_ms", "applying", "#c4222e"],
];

/** Draws rows of `{ depth, span }` as a waterfall. */
export function drawTrace(rows) {
  const startMs = Math.min(...rows.map(({ span }) => span.startMs));
  const scale = BARS.width / Math.max(...rows.map(({ span }) => span.endMs - startMs));
  const text = (x, y, content, color = "#1f2328") =>
    `<text x="${x.toFixed(1)}" y="${y + 12}" fill="${color}">${content}</text>`;
  const bar = (x, y, width, color) =>
    `<rect x="${x.toFixed(1)}" y="${y}" width="${Math.max(1, width).toFixed(1)}" height="14" fill="${color}"/>`;
  const shapes = rows.flatMap(({ depth, span }, at) => {
    const y = 16 + at * ROW_HEIGHT;
    const durationMs = span.endMs - span.startMs;
    let x = BARS.left + (span.startMs - startMs) * scale;
    const row = [
      text(16 + 12 * depth, y, span.links.length > 0 ? `${span.name} (linked)` : span.name),
      text(260, y, span.process, "#57606a"),
      bar(x, y, durationMs * scale, "#3451b2"),
      text(x + durationMs * scale + 6, y, `${durationMs.toFixed(1)} ms`, "#57606a"),
    ];
    for (const [name, , color] of PHASES) {
      const ms = span.attributes[`quorate.write.${name}`];
      if (ms === undefined) continue;
      row.push(bar(x, y, ms * scale, color));
      x += ms * scale;
    }
    return row;
  });
  const legendY = 24 + rows.length * ROW_HEIGHT;
  const legend = PHASES.flatMap(([, label, color], at) => [
    bar(BARS.left + 115 * at, legendY, 14, color),
    text(BARS.left + 115 * at + 20, legendY, label),
  ]);
  const size = `width="${WIDTH}" height="${legendY + 30}"`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${legendY + 30}" role="img" font-family="system-ui, sans-serif" font-size="14">`,
    "<title>The trace of one request</title>",
    `<rect ${size} rx="12" fill="#f6f8fa"/>`,
    ...shapes,
    ...legend,
    "</svg>\n",
  ].join("\n");
}
