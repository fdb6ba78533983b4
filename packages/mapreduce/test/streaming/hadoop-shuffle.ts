/** Computes the partition like Hadoop 3.4's `KeyFieldBasedPartitioner`. */
export function hadoopPartition(key: Buffer, reduces: number): number {
  let hash = 0;
  for (const byte of new Int8Array(key)) hash = (Math.imul(31, hash) + byte) | 0;
  return (hash & 0x7fffffff) % reduces;
}

/** Returns each reducer's sorted input under the partitioner option `-k1.1,1.4`. */
export function shuffled(lines: Buffer, reduces: number): Buffer[] {
  const parts: string[][] = Array.from({ length: reduces }, () => []);
  for (const line of lines.toString("latin1").split("\n").slice(0, -1)) {
    parts[hadoopPartition(Buffer.from(line.slice(0, 4), "latin1"), reduces)]!.push(`${line}\n`);
  }
  return parts.map((part) => Buffer.from(part.toSorted().join(""), "latin1"));
}
