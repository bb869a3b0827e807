/** Settings that every scenario has; it may declare them itself with other ranges. */
export const COMMON_SETTINGS = {
  nodes: { kind: "choice", of: [3, 5], about: "number of nodes" },
  clients: { kind: "integer", min: 3, max: 6, about: "number of clients" },
  chaosUs: {
    kind: "integer",
    min: 3_000_000,
    max: 5_000_000,
    about: "length of the chaos phase, in simulated microseconds",
  },
  latencyUs: {
    kind: "integer",
    min: 200,
    max: 4_000,
    isLogarithmic: true,
    about: "mean one-way latency of a link, in microseconds",
  },
  hasFaults: { kind: "boolean", truePerMillion: 950_000, about: "whether faults are injected" },
  healing: {
    kind: "choice",
    of: ["all", "core"],
    about: "which nodes run after the chaos phase: all, or only a majority (core)",
  },
  ties: {
    kind: "choice",
    of: ["random", "random", "pct"],
    about: "order of simultaneous events: random, or by priorities that change a few times (pct)",
  },
  isBuggified: { kind: "boolean", about: "lets host.buggify return true, to force rare code paths" },
  isSteady: {
    kind: "boolean",
    truePerMillion: 0,
    about: "every message takes exactly latencyUs; off unless set, used for shrinking",
  },
  isSliced: {
    kind: "boolean",
    truePerMillion: 0,
    about: "separate random streams for each 50 ms, and with isSteady constant disk latency; off unless set",
  },
  isFifo: {
    kind: "boolean",
    truePerMillion: 0,
    about: "simultaneous events run in scheduling order, overriding ties; off unless set",
  },
  findsStuck: {
    kind: "boolean",
    truePerMillion: 1_000_000,
    inOlderRepros: false,
    about: "finds programs that cannot restart, and loops that never wait; off in repros of 0.4.0",
  },
  followsLinux: {
    kind: "boolean",
    truePerMillion: 1_000_000,
    inOlderRepros: false,
    about: "the disks and sockets of guests promise no more than Linux; off in repros of 0.4.0",
  },
  spreadsStalls: {
    kind: "boolean",
    truePerMillion: 1_000_000,
    inOlderRepros: false,
    about: "goroutines can start late, and stall in every Go module; off in repros of 0.5.0",
  },
  followsRedis: {
    kind: "boolean",
    truePerMillion: 1_000_000,
    inOlderRepros: false,
    about: "the Redis emulator pages its scans and orders sets by the seed; off in repros of 0.5.0",
  },
  backsOffRetries: {
    kind: "boolean",
    truePerMillion: 1_000_000,
    inOlderRepros: false,
    about: "after healing, the pauses between a client's retries grow; off in repros of 0.5.0",
  },
  checksCodecs: {
    kind: "boolean",
    truePerMillion: 1_000_000,
    inOlderRepros: false,
    about: "a sample of the datagrams must survive encoding and decoding; off in repros of 0.5.0",
  },
  hasFixes07: {
    kind: "boolean",
    truePerMillion: 1_000_000,
    inOlderRepros: false,
    about: "the corrections of 0.7.0 that change a run; off in repros of 0.6.0",
  },
} as const;
