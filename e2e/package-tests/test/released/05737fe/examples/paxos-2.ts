import { flexibleQuorums, gridQuorums, majorityQuorums, weightedQuorums } from "@quorate/paxos";

const five = ["ada", "bob", "cyd", "dan", "eve"];
majorityQuorums(five); // any 3 promise, any 3 accept
flexibleQuorums(five, { phase1: 4, phase2: 2 }); // any 4 promise, any 2 accept
weightedQuorums({ ada: 3, bob: 1, cyd: 1 }); // whoever has 3 of the 5
gridQuorums([
  ["ada", "bob"],
  ["cyd", "dan"],
]); // a row promises, a column accepts
try {
  flexibleQuorums(five, { phase1: 3, phase2: 2 });
} catch (error) {
  console.log(String(error)); // PaxosError: quorums of 3 and 2 in 5 nodes need not meet
}
