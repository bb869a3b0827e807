/** The protocol monitor for a cluster with the given options. */
import type { RuleSet } from "../../checkers/design-rule.ts";
import { ProtocolMonitor } from "../../checkers/membership/protocol/monitor.ts";
import type { PingLimits } from "../../checkers/membership/protocol/ping.ts";
import { protocolRules } from "../../checkers/membership/protocol/rules.ts";
import type { PatienceStep } from "../../systems/membership/detector/patience.ts";
import type { MembershipOptions } from "../../systems/membership/options.ts";

export function protocolMonitor(
  options: MembershipOptions,
  clockUs: (host: string) => number,
  ruleSet: RuleSet = {},
): ProtocolMonitor {
  const detector =
    options.detector.kind === "swim"
      ? options.detector
      : {
          ...options.detector,
          ping: { ...options.detector.ping, timeoutUs: timeouts(options.detector.ping.patience) },
        };
  return new ProtocolMonitor({ clockUs, ...ruleSet, attach: protocolRules({ ...options, detector }) });
}

/** The documented formula of the ping timeout, with the logarithm found by repeated multiplication. */
function timeouts(steps: readonly PatienceStep[]): PingLimits["timeoutUs"] {
  const known = steps.map(() => new Map<number, number>());
  return (rttUs, clusterSize) => {
    const at = steps.findLastIndex(({ aboveNodes }) => clusterSize > aboveNodes);
    const { maxMs, baseMillionths } = steps[at]!; // the first step is above 0 nodes
    if (rttUs === null) return maxMs * 1_000;
    const rttMs = Math.min(maxMs, Math.max(100, Math.floor(rttUs / 1_000)));
    let ms = known[at]!.get(rttMs);
    if (ms === undefined) {
      ms = 0;
      for (let power = baseMillionths / 1e6; power <= rttMs && ms < maxMs; power *= baseMillionths / 1e6) ms += 1;
      known[at]!.set(rttMs, ms);
    }
    return ms * 1_000;
  };
}
