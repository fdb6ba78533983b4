import DefaultTheme from "vitepress/theme";
// oxlint-disable-next-line import/no-unassigned-import -- Imported last, to override the theme.
import "./site.css";

export default DefaultTheme;
