import { useRoute } from "vitepress";
import { onMounted, watch } from "vue";

/** Scrolls the sidebar to the entry of each page that the reader opens. Call it in `setup`. */
export function useSidebarPosition(): void {
  const route = useRoute();
  // The theme marks the entry and expands its group after it has rendered the page.
  const revealSoon = (): void => void requestAnimationFrame(revealCurrentEntry);
  onMounted(() => watch(() => route.path, revealSoon, { immediate: true, flush: "post" }));
}

/** An entry that is already visible stays in place, so the sidebar does not move under a click. */
function revealCurrentEntry(): void {
  const sidebar = document.querySelector(".VPSidebar");
  const entry = sidebar?.querySelector(".is-active > .item");
  if (!sidebar || !entry) return;
  const { top, bottom } = entry.getBoundingClientRect();
  const coveredPx = document.querySelector(".VPNavBar")?.clientHeight ?? 0;
  if (top >= coveredPx && bottom <= sidebar.clientHeight) return;
  // `scrollIntoView` could also move the page away from the section that a link leads to.
  sidebar.scrollTop += top - sidebar.clientHeight / 2;
}
