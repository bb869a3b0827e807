// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

const values = new Map();

serve({
  read: (key) => values.get(key),
  write: (key, value) => void values.set(key, value),
  cas(key, from, to) {
    if (values.get(key) !== from) return false;
    values.set(key, to);
    return true;
  },
});
