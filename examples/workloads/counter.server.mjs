// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

let total = 0;

serve({
  add: (amount) => (total += amount),
  read: () => total,
});
