/** The files of `seedbed init --workload model --typescript`. */
import { UsageError } from "../runtime/command/errors.ts";
import type { Starter } from "./starter.ts";

const SYSTEM = `/** A toy that books seats, and keeps its data in memory. */
import { type Host, rpc } from "seedbed";

type Seats = { book(seat: number): string | null; cancel(ticket: string): boolean; isFree(seat: number): boolean };

export const protocol = rpc<Seats>(7000, ["book", "cancel", "isFree"]);

export function serveSeats(host: Host) {
  const tickets = new Map<number, string>();
  // Explanations and reports show this state, and invariants can check it.
  host.observe("state", () => ({ tickets }));
  protocol.serve(host, {
    book(seat) {
      if (tickets.has(seat)) return null;
      const ticket = \`\${seat}-\${host.random.uint32()}\`;
      tickets.set(seat, ticket);
      return ticket;
    },
    cancel: (ticket) => [...tickets].some(([seat, each]) => each === ticket && tickets.delete(seat)),
    isFree: (seat) => !tickets.has(seat),
  });
}
`;

const SCENARIO = `import { workload } from "seedbed/workloads";
import { protocol, serveSeats } from "./seats.js";

export const seats = workload({
  name: "seats",
  server: serveSeats,
  participant: (host) => {
    const client = protocol.client(host, "n1");
    // Seedbed calls actions during the faults. Add all that must keep the guarantee: pause and resume, compact.
    return { ...client, actions: { cancelUnknownTicket: () => client.cancel("none") } };
  },
  hasActions: true,
  durable: false, // true if your programs must keep their data across a restart
  // Each generator returns the arguments of one call.
  writes: { book: (random) => [random.below(4)], cancel: (_, { earlier }) => [earlier("book")] },
  reads: { isFree: (random) => [random.below(4)] },
  // What the system does when calls come one at a time. The state has the seat of each ticket.
  model: {
    initial: () => new Map<string, number>(),
    book(seats, seat) {
      if ([...seats.values()].includes(seat)) return null;
      // The server chooses the ticket, so the model accepts any new one.
      return (ticket) => ticket !== null && !seats.has(ticket) && seats.set(ticket, seat);
    },
    cancel: (seats, ticket) => seats.delete(ticket),
    isFree: (seats, seat) => ![...seats.values()].includes(seat),
  },
});
`;

/**
 * Returns the TypeScript starter project. Throws UsageError for any workload but "model", since the other starters
 * exist only in JavaScript.
 */
export function typeScriptStarterOf(workload: string): Starter {
  if (workload !== "model") throw new UsageError("--typescript needs --workload model or replicated, or no workload.");
  return { name: "seats", scenario: "seats.scenario.ts", files: { "seats.ts": SYSTEM, "seats.scenario.ts": SCENARIO } };
}
