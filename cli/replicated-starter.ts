/** The files of `seedbed init --workload replicated`: a small replicated system, and a test with invariants. */
import type { Starter } from "./starter.ts";

const SYSTEM = `/** Books each seat for one guest, forever. Three replicas decide each seat with one instance of Paxos. */
import { type Host, openJournal, rpc } from "seedbed";

export const REPLICAS = ["n1", "n2", "n3"];
export const QUORUM = 2;

type Seat = { promised: number; accepted: { term: number; guest: string } | null };
/** A Paxos request. Without a guest, it asks for a promise to refuse lower terms. Otherwise it proposes the guest. */
type Request = { seat: number; term: number; guest?: string };
type Vote = Seat & { isGranted: boolean };

const protocol = rpc<{ vote(request: Request): Vote }>(7000, ["vote"]);

export async function startReplica(host: Host) {
  const seats = new Map<number, Seat>();
  // The journal applies a request once it is durable, so \`seats\` holds only what survives a crash.
  const journal = await openJournal<Request, Vote>(host, {
    apply({ seat, term, guest }) {
      const { promised, accepted } = seats.get(seat) ?? { promised: 0, accepted: null };
      const isGranted = guest === undefined ? term > promised : term >= promised;
      if (isGranted) seats.set(seat, { promised: term, accepted: guest === undefined ? accepted : { term, guest } });
      return { isGranted, promised, accepted };
    },
    *snapshot() {
      for (const [seat, { promised, accepted }] of seats) {
        if (accepted) yield { seat, ...accepted };
        yield { seat, term: promised };
      }
    },
  });
  // Expose the state to the invariants, once it is loaded. Seedbed calls this function again after each event.
  host.observe("state", () => ({ seats }));
  protocol.serve(host, { vote: (request) => journal.append(request) });
}

export function startClient(host: Host) {
  const replicas = REPLICAS.map((name) => protocol.client(host, name));
  /** For each seat, the last term in which a quorum gave this client its promise. */
  const owned = new Map<number, number>();
  const decided = new Map<number, string>();
  host.observe("state", () => ({ owned, decided }));

  /** Resolves to the first votes of a quorum, or to fewer if the other replicas cannot be reached. */
  function poll(request: Request) {
    return new Promise<Vote[]>((resolve) => {
      const votes: Vote[] = [];
      const calls = replicas.map(async (replica) => {
        if (votes.push(await replica.vote(request)) === QUORUM) resolve([...votes]);
      });
      void Promise.allSettled(calls).then(() => resolve(votes));
    });
  }
  const isWon = (votes: Vote[]) => votes.filter((vote) => vote.isGranted).length >= QUORUM;

  /** Resolves to the seat's guest. That is \`wanted\`, unless another guest may already have the seat. */
  async function decide(seat: number, wanted: string | null) {
    for (let term = 1, attempt = 0; !decided.has(seat); attempt++) {
      const promises = await poll({ seat, term });
      if (isWon(promises)) {
        owned.set(seat, term);
        const [latest] = promises.flatMap((vote) => vote.accepted ?? []).sort((x, y) => y.term - x.term);
        const guest = latest?.guest ?? wanted;
        if (guest === null) return null;
        if (isWon(await poll({ seat, term, guest }))) return decided.set(seat, guest).get(seat)!;
      }
      term = 1 + Math.max(term, ...promises.map((vote) => vote.promised));
      // A random pause lets one of several competing clients finish.
      await host.timers.sleep(host.random.below(5_000 << Math.min(attempt, 8)));
    }
    return decided.get(seat)!;
  }

  return { book: (seat: number, guest: string) => decide(seat, guest), guestOf: (seat: number) => decide(seat, null) };
}
`;

const SCENARIO = `import type { Invariants } from "seedbed";
import { workload } from "seedbed/workloads";
import { QUORUM, REPLICAS, startClient, startReplica } from "./paxos.js";

const CLIENTS = ["c1", "c2", "c3"];
const PAIRS = CLIENTS.flatMap((one, i) => CLIENTS.slice(i + 1).map((other) => [one, other]));

// Each invariant must hold after every event. \`states\` has each host's exposed state, or its last one if it is down.
const invariants: Invariants = {
  "acknowledged-on-quorum": ({ states, calls }) =>
    calls
      .filter(({ f, status }) => f === "book" && status === "ok")
      .every(({ input: [seat], output: guest }) => {
        const copies = REPLICAS.filter((host) => states[host].seats.get(seat)?.accepted?.guest === guest);
        return copies.length >= QUORUM;
      }),
  "decisions-agree": ({ states }) =>
    PAIRS.every(([one, other]) =>
      [...states[one].decided].every(([seat, guest]) => (states[other].decided.get(seat) ?? guest) === guest),
    ),
  "promises-never-fall": ({ states, previous }) =>
    REPLICAS.every((host) =>
      [...previous[host].seats].every(([seat, { promised }]) => states[host].seats.get(seat)?.promised >= promised),
    ),
  "one-owner-per-term": ({ states }) =>
    PAIRS.every(([one, other]) => [...states[one].owned].every(([seat, term]) => states[other].owned.get(seat) !== term)),
};

export const paxos = workload({
  name: "paxos",
  server: startReplica,
  servers: REPLICAS.length,
  participant: startClient,
  // The number \`unique\` rises with each call, so clients compete for a few seats at a time.
  writes: { book: (random, { unique }) => [(unique >> 3) + random.below(2), \`guest\${unique}\`] },
  reads: { guestOf: (random) => [random.below(30)] },
  model: {
    initial: () => new Map<number, string>(),
    book: (guests, seat, guest) => guests.get(seat) ?? guests.set(seat, guest).get(seat),
    guestOf: (guests, seat) => guests.get(seat) ?? null,
  },
  invariants,
  durable: true, // every replica must keep its data across a restart
  faults: { also: { servers: ["kill", "power-loss"], participants: ["kill"] } },
  survivesMinorityDown: true,
});
`;

export const REPLICATED: Starter = {
  name: "paxos",
  scenario: "paxos.scenario.ts",
  files: { "paxos.ts": SYSTEM, "paxos.scenario.ts": SCENARIO },
};
