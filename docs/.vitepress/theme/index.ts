// oxlint-disable-next-line import/no-unassigned-import -- Vite bundles the style sheet.
import "./site.css";

export { default } from "vitepress/theme";
