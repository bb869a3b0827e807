// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

const elements = new Set();

serve({
  add: (element) => void elements.add(element),
  read: () => [...elements],
});
