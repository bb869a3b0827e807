// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

let last = 0;

serve({ next: () => ++last });
