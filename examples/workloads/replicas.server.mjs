// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

const [added, removed] = [new Set(), new Set()];

serve({
  merge(theirAdded, theirRemoved) {
    for (const item of theirAdded) added.add(item);
    for (const item of theirRemoved) removed.add(item);
    return { added: [...added], removed: [...removed] };
  },
});
