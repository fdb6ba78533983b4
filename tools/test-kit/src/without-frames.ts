/**
 * Removes the frames from the stack of an error that a simulated node sends or stores. Their paths
 * would make a seed's run depend on the directory and the compiler.
 */
export function withoutFrames<E extends Error>(error: E): E {
  error.stack = String(error);
  return error;
}
