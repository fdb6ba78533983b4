import { defineChain, defineMapJob, textFiles, textLines } from "@quorate/mapreduce";

/** Appends whether an earlier step has changed a built-in object of this thread. */
const step = (path: string) =>
  defineMapJob({
    name: "patch",
    input: textLines(path),
    map: (line, write) => {
      write(`${line.text()} ${"isPatched" in Math ? "patched" : "clean"}`);
      Object.assign(Math, { isPatched: true });
    },
    output: textFiles(),
  });

export default defineChain("patches", step("text"), step);
