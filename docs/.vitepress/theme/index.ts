import type { Theme } from "vitepress";
import DefaultTheme from "vitepress/theme";
import { Playground } from "./playground.ts";
import { useSidebarPosition } from "./sidebar-position.ts";
// oxlint-disable-next-line import/no-unassigned-import -- Imported last, to override the theme.
import "./site.css";

export default {
  extends: DefaultTheme,
  setup: useSidebarPosition,
  enhanceApp({ app }) {
    app.component("Playground", Playground);
  },
} satisfies Theme;
