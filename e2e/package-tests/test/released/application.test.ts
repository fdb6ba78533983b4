import { openClusterDirectory } from "@quorate/cluster/nodes/internal";
import { expect, it } from "vitest";
import { releases, storedData } from "./releases.ts";

it.each(releases("application"))(
  "cluster.json of $release retains the application's name, apart from a setting of that name",
  async (recording) => {
    const path = await storedData(recording);
    const opened = await openClusterDirectory(path, { nodes: 1, application: "another" });
    expect(opened).toMatchObject({ application: "hotel", nodeIds: ["n1", "n2", "n3"] });
    expect(opened.settings).toEqual({ application: "a setting" });
  },
);
