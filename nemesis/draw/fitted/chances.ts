/**
 * The probabilities, in parts per million, for drawing plans from a learned profile (`timing: "auto"`). Changing a
 * value changes the plans of existing seeds.
 */
export const CHANCES = {
  /**
   * Chance that a fault kind is enabled in a plan. One fault can mask the bug that another would expose, so plans omit
   * many kinds.
   */
  kindEnabled: 500_000,
  /**
   * The chance that a plan gets additional faults of a kind, if that is the only kind that the user has explicitly
   * listed in the test's `faults`.
   */
  favouredKind: 800_000,
  /**
   * Chance that a plan consists of many brief crashes. The window between two steps of a program is narrow, so hitting
   * it takes many tries.
   */
  crashBurst: 150_000,
  /**
   * Chance of one outage that outlasts a timeout which is too long for the normal sequence of faults. Such an outage
   * leaves little time for other faults.
   */
  longOutage: 500_000,
  /**
   * Chance that a long outage outlasts the longest timeout that fits into the chaos phase, and so all shorter ones too.
   */
  longestTimeout: 600_000,
  /**
   * Chance that a fault which silences a host lasts somewhat longer than a learned timeout. Otherwise its duration is
   * random, to reach deadlines that use no timer.
   */
  outlastsTimeout: 500_000,
  /**
   * Chance that a partition also resets the host's connections. Otherwise TCP hides the partition, and no client
   * reconnects.
   */
  offline: 400_000,
  /** Chance that a related second fault is injected on the same host while the first is still active. */
  secondFault: 250_000,
  /**
   * Chance that a network or disk fault is triggered by a message or a write. At a random time, the fault would usually
   * affect neither.
   */
  trafficTrigger: 900_000,
  /**
   * Chance that a crash or a pause waits for a trigger point. The rest start at a random time, and so also hit idle
   * hosts.
   */
  processTrigger: 600_000,
  /**
   * Chance that a fault's trigger point is on a peer of the target host, so that the fault starts while the peer
   * handles that host's message.
   */
  peerTrigger: 250_000,
  /**
   * Chance that a fault for a client targets a role, such as the holder of a lock. A random client seldom has that
   * role.
   */
  clientRole: 500_000,
  /**
   * Chance that a node which is cut off from other nodes stays connected to its clients, which can then read stale data
   * from it.
   */
  keepsClients: 500_000,
  /**
   * Chance that a fully connected cluster gets a failover chain, which replaces the faults that would overlap or follow
   * it.
   */
  failoverChain: 250_000,
  /**
   * With storms enabled: chance that a plan gets a sequence of permanent damage. The damaged host may be unusable
   * afterwards.
   */
  lastingHarm: 400_000,
  /**
   * With `faults.conditions`: chance that the chaos phase is extended to include a rare timer or a long outage. Such a
   * run costs as much as several normal runs.
   */
  extendedRun: 100_000,
  /**
   * With storms enabled: chance that a run lasts several times as long as usual, unless it is already extended for a
   * rare timer or an outage.
   */
  longRun: 80_000,
  /** Chance that a run with a storm theme also gets requests that are delayed until after their retries. */
  lateRequests: 200_000,
  /**
   * Chance that a plan with a storm may also get fault conditions (such as slow storage), although they can mask the
   * storm's theme.
   */
  conditionsInStorm: 400_000,
  /**
   * For each fault condition, the chance that a plan gets it. Conditions last long or mask other faults, so most plans
   * omit each one.
   */
  conditions: {
    "slow-storage": 200_000,
    "refused-connections": 200_000,
    "periodic-work": 150_000,
    "between-commands": 300_000,
    "paused-role": 300_000,
    /** No chance applies: this condition is drawn exactly when the workload has a bulk of operations. */
    "missed-bulk": 0,
    /** The chance is high because this condition is on only if the user has asked for it. */
    "silent-connections": 400_000,
    "slow-resets": 150_000,
    /** No chance applies: this condition is drawn exactly when the workload has a period without operations. */
    "quiet-period": 0,
    /** The chance is high because late messages mask no other fault. */
    "late-messages": 500_000,
    /** This chance applies only to the runs in which a minority of the nodes stays down after healing. */
    "minority-failover": 500_000,
  },
} as const;
