// Entry module of the default dashboard.
import { showCluster } from "./show-cluster.js";

showCluster();
