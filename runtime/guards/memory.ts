/**
 * Makes the memory of buffers deterministic. Node allocates small buffers from a pool that the whole process shares,
 * and leaves unsafe buffers uninitialised. In a run, every buffer has its own zeroed memory.
 */
import { type Replace, simulate } from "./kit.ts";

export function guardMemory(replace: Replace): void {
  for (const name of ["allocUnsafe", "allocUnsafeSlow"])
    replace(
      Buffer,
      name,
      simulate((_owner, _self, [size]) => Buffer.alloc(size as number)),
    );
}

/**
 * Disables Node's buffer pool, and returns a function that restores it. A pooled buffer's offset and neighbouring bytes
 * would depend on everything that ran earlier in this process.
 */
export function takePool(): () => void {
  const { poolSize } = Buffer;
  Buffer.poolSize = 0;
  return () => {
    Buffer.poolSize = poolSize;
  };
}
