import { createReadStream } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { csvRows, readRecords } from "@quorate/records";

// A German spreadsheet saves a title, semicolons and decimal commas.
const sheet = 'Sales of May\n\nCity;Note;Total\nKöln;"card;\ncash";1.234,50\nBonn;;7\n';
await writeFile("sales.csv", sheet);

const sales = csvRows({ fields: { city: "text", total: "number" }, decimal: ",", thousands: "." });
for await (const { city, total } of readRecords(createReadStream("sales.csv"), sales)) {
  console.log(city, total);
}
await rm("sales.csv");
