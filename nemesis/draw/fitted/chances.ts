/** The chances with which fitted plans are drawn, in parts per million. Changing one changes the plans of seeds. */
export const CHANCES = {
  /** A kind is enabled in a plan. One fault can mask the bug that another would expose, so plans omit many. */
  kindEnabled: 500_000,
  /** The plan has only brief crashes. The window between two steps of a program is narrow, and takes many tries. */
  crashBurst: 150_000,
  /** One silence outlasts a timeout that is too long for the sequence. It leaves little time for other faults. */
  longOutage: 500_000,
  /** That outage outlasts the longest timeout, and with it all others. */
  longestTimeout: 600_000,
  /** A silence of the sequence just outlasts a timeout. The others reach deadlines that no timer shows. */
  outlastsTimeout: 500_000,
  /** A partition also resets the host's connections. Otherwise TCP hides it, and no client reconnects. */
  offline: 400_000,
  /** A related second fault hits the same host, while it still suffers from the first. */
  secondFault: 250_000,
  /** A network or disk fault waits for a message or a write. At a random time, it would mostly meet none. */
  trafficTrigger: 900_000,
  /** A crash or pause waits for a point. The others also hit a host that is idle. */
  processTrigger: 600_000,
  /** The point is on a peer, so that the fault comes while the host's own message is being handled. */
  peerTrigger: 250_000,
  /** A client's fault goes to a role, such as the holder of a lock, which a random client seldom has. */
  clientRole: 500_000,
  /** A node that is cut off from other nodes keeps its clients, which can then read stale data from it. */
  keepsClients: 500_000,
  /** A mesh gets a failover chain, which takes the place of later faults. */
  failoverChain: 250_000,
  /** With storms: a plan gets a sequence of permanent damage. The damaged host may be of no use afterwards. */
  lastingHarm: 400_000,
  /** With conditions: the chaos phase is extended for a rare timer or a long outage. Such a run costs several others. */
  extendedRun: 100_000,
  /** With storms: a run that is not extended lasts several times as long. */
  longRun: 80_000,
  /** A seed that has drawn a theme also gets late requests. */
  lateRequests: 200_000,
  /** A storm may get conditions too, although they can mask its theme. */
  conditionsInStorm: 400_000,
  /** A plan gets this condition. Each lasts long or masks other faults, so most plans do without. */
  conditions: {
    "slow-storage": 200_000,
    "refused-connections": 200_000,
    "periodic-work": 150_000,
    "between-commands": 300_000,
    "paused-role": 300_000,
    /** It is drawn for every workload that has a bulk, and for no other. */
    "missed-bulk": 0,
    /** The user has asked for it. */
    "silent-connections": 400_000,
    "slow-resets": 150_000,
    /** It is drawn for every workload that has such a period, and for no other. */
    "quiet-period": 0,
    /** It masks no other fault. */
    "late-messages": 500_000,
    /** Only of the runs in which a minority stays down. */
    "minority-failover": 500_000,
  },
} as const;
