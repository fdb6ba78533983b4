/** `pnpm bench:charts`: redraws the charts of the Performance page. */
import { writeFileSync } from "node:fs";
import { publishedCharts } from "./report-charts.ts";

for (const [path, svg] of publishedCharts(process.cwd())) writeFileSync(path, svg);
