// Workers load this file. It selects the sources under --conditions=@quorate/source, else dist.
export { default } from "@quorate/reference-cluster/ranking-job/internal";
