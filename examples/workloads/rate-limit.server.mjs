// A toy that keeps its count in memory. A window begins with the first call after the previous one.
import { serve } from "./rpc.mjs";

const WINDOW_MS = 1000;
let [count, endMs] = [0, 0];

serve({
  count() {
    if (performance.now() >= endMs) [count, endMs] = [0, performance.now() + WINDOW_MS];
    return ++count;
  },
  usage: () => count,
});
