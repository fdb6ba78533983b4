/**
 * `node compile.js SOURCE NAME`: prints a program in AssemblyScript as the source of a module that has it
 * compiled, as text, so that no bundler has to find a file of bytes. `pnpm assemble` of a package writes
 * that into its `src`.
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import asc from "assemblyscript/asc";
import binaryen from "binaryen";

const MEMORY = ["--importMemory", "--noExportMemory", "--memoryBase", "8"];
const OPTIONS = ["-O3", "--noAssert", "--runtime", "stub", "--enable", "simd", ...MEMORY];
/** The WebAssembly features that the programs use. */
const { SIMD128, BulkMemory, BulkMemoryOpt, MutableGlobals } = binaryen.Features;
const FEATURES = SIMD128 | BulkMemory | BulkMemoryOpt | MutableGlobals;
/** Functions with up to this many nodes are inlined, which makes the code 10% faster. */
const INLINED_NODES = 60;

const [source, name] = process.argv.slice(2);

async function compiled() {
  const folder = mkdtempSync(join(tmpdir(), "quorate-assembly-"));
  try {
    const file = join(folder, "program.wasm");
    const { stderr } = process;
    const { error } = await asc.main([resolve(source), "--baseDir", "/", "-o", file, ...OPTIONS], {
      stderr,
    });
    if (error) throw error;
    return readFileSync(file);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

function inlined(code) {
  const module = binaryen.readBinary(code);
  // oxlint-disable-next-line typescript/no-unsafe-enum-assignment -- its types know only one at a time
  module.setFeatures(FEATURES);
  binaryen.setOptimizeLevel(3);
  binaryen.setShrinkLevel(0);
  binaryen.setAlwaysInlineMaxSize(INLINED_NODES);
  module.optimize();
  return Buffer.from(module.emitBinary());
}

const text = inlined(await compiled()).toString("base64");
console.log(`/** Base64 WebAssembly, generated from \`${source}\` by \`pnpm assemble\`. */
export const ${name}: string = \`\\
${text.replaceAll(/.{1,96}/g, "$&\\\n")}\`;`);
