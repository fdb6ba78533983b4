import { type Exploration, exploration } from "@quorate/test-kit/explorer";
import { exploredLog } from "./explored-log.ts";

const explore: Exploration = exploration(exploredLog);

export default explore;
