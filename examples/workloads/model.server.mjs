// A toy that keeps its data in memory.
import { serve } from "./rpc.mjs";

const seats = new Map();

serve({
  book(seat) {
    if (seats.has(seat)) return null;
    seats.set(seat, crypto.randomUUID().slice(0, 8));
    return seats.get(seat);
  },
  cancel: (ticket) => [...seats].some(([seat, each]) => each === ticket && seats.delete(seat)),
  isFree: (seat) => !seats.has(seat),
});
