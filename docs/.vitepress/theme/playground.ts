import { mountWhenShown, type PlaygroundName } from "@quorate/playground/mount-when-shown";
import { defineComponent, h, onMounted, onUnmounted, ref } from "vue";
// oxlint-disable-next-line import/no-unassigned-import -- A style sheet exports nothing.
import "./playground.css";

/** Reserves the place of a playground, whose code is loaded when that place is shown. */
export const Playground = defineComponent(
  (props: { readonly name: PlaygroundName; readonly scenarios?: string }) => {
    const host = ref<HTMLElement>();
    let stop: (() => void) | undefined;
    onMounted(() => (stop = mountWhenShown(host.value!, props.name, props.scenarios?.split(" "))));
    onUnmounted(() => stop?.());
    return () =>
      h(
        "div",
        { ref: host, class: ["playground", { guided: props.scenarios }] },
        "Loading the playground, which needs JavaScript…",
      );
  },
  { props: ["name", "scenarios"] },
);
