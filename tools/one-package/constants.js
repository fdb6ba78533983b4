/**
 * Declares the constants and classes of a bundle as such again. esbuild writes `var` for all at the top, and V8 then
 * loads at each use what it could have built in: a fifth of the time of a balancer's pick. Every character keeps its
 * line, and all behind the name its column, so source maps hold.
 *
 * @param {string} code
 */
export function withConstants(code) {
  return code.replaceAll(/^var ([A-Z]\w*) = /gm, "const $1=");
}
