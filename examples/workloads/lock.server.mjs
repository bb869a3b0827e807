// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

const LEASE_MS = 600;
let [token, endMs] = [0, 0];

serve({
  acquire() {
    if (performance.now() < endMs) return null;
    endMs = performance.now() + LEASE_MS;
    return ++token;
  },
  renew(given) {
    if (given !== token || performance.now() >= endMs) return false;
    endMs = performance.now() + LEASE_MS;
    return true;
  },
  release(given) {
    if (given === token) endMs = 0;
  },
});
