/** Seat reservations, tested against a plain model. */
import { workload } from "seedbed/workloads";
import { connect, database, front, HOLD_US, SEATS } from "./seats.ts";

type Hold = { seats: string[]; end: unknown };

const guestAt = (all: Map<string, Hold>, seat: string) => [...all].find(([, { seats }]) => seats.includes(seat));
const word = (found?: [string, Hold]) => (found ? `${found[1].end ? "held by" : "sold to"} ${found[0]}` : "free");
const showOf = (guest: string) => guest.split("-")[0];

export const seats = workload({
  name: "seats",
  servers: { db: database, web1: front, web2: front },
  participant: (host) => {
    const shop = connect(host);
    const change = (f: "hold" | "confirm" | "cancel") => (guest: string, seats?: string[]) =>
      shop.change({ f, show: showOf(guest), guest, seats });
    return {
      hold: async (guest: string, seats: string[]) => (await change("hold")(guest, seats)) && guest,
      confirm: change("confirm"),
      cancel: change("cancel"),
      view: shop.view,
    };
  },
  writes: {
    hold: (random, { unique }) => [
      `s${random.below(4)}-${unique}`,
      random.shuffle(SEATS).slice(0, random.between(1, 2)),
    ],
    confirm: (_, { earlier }) => [earlier("hold")],
    cancel: (_, { earlier }) => [earlier("hold")],
  },
  reads: { view: (random) => [`s${random.below(4)}`] },
  model: {
    initial: () => new Map<string, Hold>(),
    keyOf: ({ args }) => showOf(args[0]),
    meanwhile(all) {
      for (const [guest, { end }] of all) if (end && this.hasPassed(end) && this.maybe()) all.delete(guest);
    },
    hold(all, guest, seats) {
      return seats.every((seat) => !guestAt(all, seat)) && all.set(guest, { seats, end: this.after(HOLD_US) }) && guest;
    },
    confirm: (all, guest) => all.has(guest) && !(all.get(guest)!.end = null),
    cancel: (all, guest) => all.delete(guest),
    view: (all) => Object.fromEntries(SEATS.map((seat) => [seat, word(guestAt(all, seat))])),
  },
  faults: { also: { servers: ["kill", "power-loss"] } },
  stress: true,
});
