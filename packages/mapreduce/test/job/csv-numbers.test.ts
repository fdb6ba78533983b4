import { expect, it } from "vitest";
import { csvFiles } from "../../src/index.ts";
import { RecordView } from "../../src/job/record-view.ts";
import { directoryWith } from "../s3/test-bucket.ts";

/** Reads the column `order_total` of each file with one view, as a task does. */
async function totals(texts: string[], options = {}): Promise<number[]> {
  const directory = directoryWith(Object.fromEntries(texts.map((text, at) => [`${at}.csv`, text])));
  const input = csvFiles(directory, options);
  const view = new RecordView(directory);
  const numbers: number[] = [];
  for (const split of await input.splits({ splitBytes: 1_024 })) {
    for await (const batch of input.read(split, { maxRecordBytes: 1_024 })) {
      view.useBatch(batch);
      for (let at = 0; at < batch.count; at++) {
        view.moveTo(at);
        numbers.push(view.number("order_total"));
      }
    }
  }
  return numbers;
}

const COMMAS = 'Ort,Order Total\nBonn,291.072\nUlm,"1,250.50"\n';

it("reads numbers by the delimiter of their own file", async () => {
  const semicolons = "Ort;Order Total\nBonn;1250,50\nUlm;7.5\n";
  expect(await totals([COMMAS, semicolons])).toEqual([291.072, 1250.5, 1250.5, 7.5]);
});

it("finds a column by the header of its own file", async () => {
  const texts = ["Order Total,Tax\n1,2\n", "Tax,Order Total\n3,4\n"];
  expect(await totals(texts)).toEqual([1, 4]);
});

it("rejects a point before three digits in a file with semicolons, until decimal is set", async () => {
  const texts = [COMMAS, "Ort;Order Total\nBonn;291.072\n"];
  await expect(totals(texts)).rejects.toThrow("could be a fraction or thousands");
  expect(await totals(texts, { decimal: "." })).toEqual([291.072, 1250.5, 291.072]);
});
