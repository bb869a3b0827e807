import { workload } from "seedbed/workloads";

// What the system does when calls come one at a time. The state has the ticket of each seat.
export const model = {
  initial: () => [null, null, null, null],
  book(tickets, seat) {
    if (tickets[seat] !== null) return null;
    // The server chooses the ticket, so the model accepts any new one.
    return (ticket) => {
      if (typeof ticket !== "string" || tickets.includes(ticket)) return false;
      tickets[seat] = ticket;
      return true;
    };
  },
  cancel(tickets, ticket) {
    if (!tickets.includes(ticket)) return false;
    tickets[tickets.indexOf(ticket)] = null;
    return true;
  },
  isFree: (tickets, seat) => tickets[seat] === null,
};

export const toy = workload({
  name: "model",
  server: "./model.server.mjs",
  participant: "./model.participant.mjs",
  hasActions: true,
  // Each generator returns the arguments of one call.
  writes: { book: (random) => [random.below(4)], cancel: (_, { earlier }) => [earlier("book")] },
  reads: { isFree: (random) => [random.below(4)] },
  model,
  durable: false, // true if your programs must keep their data across a restart
});
