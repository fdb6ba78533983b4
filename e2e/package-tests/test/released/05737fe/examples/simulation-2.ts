import {
  checkLinearizability,
  History,
  type RegisterInput,
  registerModel,
  type RegisterOutput,
  violationPage,
} from "@quorate/simulation/checker";

const history = new History<RegisterInput, RegisterOutput>();
const first = history.invoke("ada", { op: "write", key: "x", value: 1 });
history.complete(first);
const second = history.invoke("ada", { op: "write", key: "x", value: 2 });
history.complete(second);
const read = history.invoke("bob", { op: "read", key: "x" });
history.complete(read, 1); // overwritten before the read began

const result = checkLinearizability(history.operations, registerModel());
console.log(result.kind); // violation
if (result.kind === "violation") {
  console.log(result.subHistory.length); // 3: leave out any of them, and there is an order
  const page = violationPage(result, registerModel()); // HTML: write it to a file, and look
  console.log(page.length > 1_000); // true
}
