/** Catalogued bugs of the load balancer. */
import type { Bug } from "../../bug.ts";

const TABLES: Bug["checks"] = [
  "balancer-tables",
  "balancer-truth",
  "settled-requests",
  "service-before-name",
  "liveness",
];
const TRAFFIC: Bug["checks"] = ["balancer-traffic", "slow-gets-little", "liveness"];

export const BUGS: readonly Bug[] = [
  {
    id: "PUB-28",
    title: "The balancer keeps a backend whose node is gone",
    source: "reported: habitat-sh/habitat#990; kubernetes/kubernetes#69668, #17284; envoyproxy/envoy#6420",
    mechanism:
      "The table tracks members that join but not those that leave. Connections go to a dead node until the table is recomputed.",
    invariant: "no connection goes to a node that has been unreachable beyond the bound, unless all are",
    scenario: "balancer",
    checks: ["balancer-truth", "balancer-traffic", "liveness"],
    difficulty: "easy",
  },
  {
    id: "L4LB-1",
    title: "The diff of two sorted lists advances the wrong list",
    source: "reported: dcos/minuteman commit 24b9d3b",
    mechanism: "Adding VIP 3 to 1, 2, 4, 5 reports 4 and 5 as removed, so live services lose their entries.",
    invariant: "the diff applied to the old table gives the new one; no live VIP is removed",
    scenario: "balancer",
    checks: TABLES,
    difficulty: "easy",
  },
  {
    id: "L4LB-2",
    title: "Routes and names are published before their service is installed",
    source: "reported: dcos/minuteman commit 2812d13 (an asynchronous cast became a synchronous call)",
    mechanism:
      "The tables are filled in the wrong order. A client that resolves the name in between gets an address without a service.",
    invariant: "at every step, a route has its service and a name has its route",
    scenario: "balancer",
    checks: TABLES,
    difficulty: "easy",
  },
  {
    id: "L4LB-3",
    title: "The penalty for backends without history never applies",
    source: "source code: the first EWMA of dcos/minuteman matched the integer 0 against the float 0.0",
    mechanism:
      "A new backend has zero cost, and the clause that should penalize it until its first response never matches. It wins every choice in which it is drawn.",
    invariant: "a backend that has never responded gets one connection while others are available",
    isWaste: true,
    scenario: "balancer",
    checks: TRAFFIC,
    difficulty: "easy",
  },
  {
    id: "L4LB-4",
    title: "Backend statistics are looked up under the wrong key",
    source: "reported: dcos/minuteman commit 46d6d06",
    mechanism:
      "Latency, failures and pending attempts are stored under one form of the backend's name and read under another. Every backend looks new, so slow or dead ones get a full share.",
    invariant: "a choice uses the statistics of its candidates",
    scenario: "balancer-grey",
    checks: TRAFFIC,
    difficulty: "easy",
  },
  {
    id: "L4LB-5",
    title: "TASK_LOST and TASK_GONE_BY_OPERATOR are not treated as terminal",
    source: "reported: dcos/minuteman commit fc09608",
    mechanism: "A task that ends in one of these states keeps its entries, and another task soon reuses its port.",
    invariant: "the installed VIPs are those that running tasks request",
    scenario: "balancer",
    checks: TABLES,
    difficulty: "easy",
  },
  {
    id: "L4LB-6",
    title: "Pending attempts leak when neither success nor failure is observed",
    source: "source code: dcos/minuteman decrements the count only in observe",
    mechanism:
      "A client disconnects before the backend responds. The connection is dropped but its attempt stays in the pending count, so the backend looks busier each time.",
    invariant: "the pending count equals the number of attempts in progress",
    scenario: "balancer",
    checks: TRAFFIC,
    difficulty: "easy",
  },
  {
    id: "L4LB-7",
    title: "An open circuit breaker never becomes half-open",
    source: "invented: based on the circuit breaker of dcos/minuteman",
    mechanism:
      "Without a probe after the backoff, the backend gets no connection while another is healthy, so its breaker never resets.",
    invariant: "a backend that has recovered is used again within a bound",
    scenario: "balancer",
    checks: TRAFFIC,
    difficulty: "medium",
  },
  {
    id: "L4LB-8",
    title: "Draining backends keep getting new connections",
    source: "invented: based on dcos-net's l4lb, where weight 0 means no new connections",
    mechanism:
      "Candidates are not filtered by weight. A task that is being killed is still chosen, and its new connections break when it exits.",
    invariant: "a choice draws from exactly the eligible backends",
    scenario: "balancer",
    checks: TRAFFIC,
    difficulty: "easy",
  },
  {
    id: "L4LB-9",
    title: "A circuit breaker counts total instead of consecutive failures",
    source: "invented: based on dcos/minuteman, where any response resets the count",
    mechanism:
      "A response resets the count only after the breaker has opened. Isolated failures add up, and a healthy backend is excluded for a backoff period.",
    invariant: "a backend is excluded only after consecutive failures",
    scenario: "balancer",
    checks: TRAFFIC,
    difficulty: "easy",
  },
  {
    id: "L4LB-10",
    title: "A late response to an earlier request completes the current attempt",
    source: "Seedbed: a bug in systems/balancer",
    mechanism:
      "A client sends a request twice and gets two responses. The second arrives during the next request, counts as its success, resets the breaker and lowers the pending count.",
    invariant: "an attempt succeeds only by the response to its own request",
    scenario: "balancer",
    checks: TRAFFIC,
    difficulty: "easy",
  },
  {
    id: "L4LB-11",
    title: "Idle connections are scanned in the order of opening, not of last use",
    source: "invented",
    mechanism:
      "The scan stops at the first active connection. Newer idle connections stay in the table until the older one ends, and a full table refuses clients.",
    invariant: "an idle connection is dropped after its timeout, regardless of other connections",
    scenario: "balancer",
    checks: ["balancer-idle"],
    difficulty: "easy",
  },
  {
    id: "L4LB-12",
    title: "A weight of 0 is taken for a missing weight",
    source: "invented: based on dcos-net's l4lb, where weight 0 means no new connections",
    mechanism:
      "An operator takes a running task out of service with weight 0. The publisher substitutes the default of 1, so the backend stays in service with a weight that nobody requested.",
    invariant: "every weight in the map was requested for its task",
    scenario: "balancer",
    checks: ["balancer-publisher", "balancer-truth", "balancer-converges"],
    difficulty: "easy",
    rule: 4,
  },
  {
    id: "L4LB-13",
    title: "A balancer blames its backends for its own pause",
    source: "Seedbed: a bug in systems/balancer",
    mechanism:
      "After a pause the timeout fires before the socket is read. Attempts whose answers arrived in time count as failures, and open the breakers of healthy backends.",
    invariant: "a failure has a cause at the backend or on the link",
    scenario: "balancer",
    checks: ["balancer-forwarding"],
    difficulty: "medium",
    rule: 5,
  },
  {
    id: "L4LB-14",
    title: "The TCP proxy ignores a full send buffer",
    source: "invented",
    mechanism:
      "The proxy keeps reading from a fast sender while the receiver has stalled. Every byte arrives, but the proxy's memory grows without limit.",
    invariant: "the proxy reads from one side only while the other side has room",
    scenario: "balancer-tcp",
    checks: ["balancer-proxy"],
    difficulty: "easy",
    rule: 9,
  },
  {
    id: "L4LB-15",
    title: "The TCP proxy turns a backend's reset into an orderly end",
    source: "invented",
    mechanism:
      "When a backend fails, the proxy ends the client's stream instead of resetting it. The client takes a truncated response for a complete one.",
    invariant: "a stream ends only after its source has ended",
    scenario: "balancer-tcp",
    checks: ["balancer-proxy"],
    difficulty: "easy",
    rule: 2,
  },
  {
    id: "L4LB-16",
    title: "The TCP proxy's idle timeout ignores activity",
    source: "invented",
    mechanism:
      "Traffic does not postpone the idle timer. A slow but steady transfer is reset once it has lasted for the idle time.",
    invariant: "a connection is idle only if no bytes have moved for the idle time",
    scenario: "balancer-tcp",
    checks: ["balancer-proxy"],
    difficulty: "easy",
    rule: 2,
  },
  {
    id: "L4LB-17",
    title: "The TCP proxy's weighted round-robin ignores the circuit breakers",
    source: "invented",
    mechanism:
      "With unequal weights, every backend keeps its turn. Clients wait for a failed backend before the proxy tries another, and are reset if it may try only one.",
    invariant: "an open breaker allows one probe in each backoff while another backend is available",
    scenario: "balancer-tcp",
    checks: ["balancer-proxy-choice"],
    difficulty: "easy",
  },
];
