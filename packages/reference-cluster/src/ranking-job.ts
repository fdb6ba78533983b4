/** The MapReduce job that `bin/ranking-job.js` passes to the workers. */
import {
  type MerchantRank,
  reviewRanking,
  type ReviewTotals,
} from "@quorate/food-ordering/ranking/internal";
import { kvInput } from "@quorate/kv/mapreduce";
import { defineJob, type Job, json, jsonLinesFiles, utf8 } from "@quorate/mapreduce";

/** The MapReduce job that ranks merchants by their reviews. Workers load it by path. */
const job: Job = defineJob<string, ReviewTotals, MerchantRank>({
  name: "ranking of merchants",
  input: kvInput(),
  key: utf8,
  value: json(),
  ...reviewRanking,
  output: jsonLinesFiles(),
});

export default job;
