// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

const lists = {};

function run({ f, key, value }) {
  if (f === "append") lists[key] = [...(lists[key] ?? []), value];
  return f === "read" ? lists[key] : null;
}

serve({ transact: (steps) => steps.map(run) });
