import { open } from "node:fs/promises";

/** Corrupts a file. Writing a fixed byte would not, if the file happens to have that byte. */
export async function flipBit(path: string, at: number): Promise<void> {
  const file = await open(path, "r+");
  const byte = Buffer.alloc(1);
  await file.read(byte, 0, 1, at);
  byte[0]! ^= 1;
  await file.write(byte, 0, 1, at);
  await file.close();
}
