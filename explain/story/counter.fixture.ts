/** A small system that reports its state: n1 counts and copies each count to n2, which keeps it only in memory. */
import type { Verdict } from "../../checkers/verdict.ts";
import { validVerdict } from "../../run/checks.ts";
import { type Scenario, scenario } from "../../run/scenario.ts";
import type { Host } from "../../sim/host.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";

type Copy = { readonly type: "copy"; readonly count: number };

const PORT = 7000;
const COUNTS = 8;
const EVERY_US = 50_000;

function counter(host: Host): void {
  const socket = host.net.open<Copy>({ port: PORT, codec: jsonCodec<Copy>(), onMessage: () => {} });
  let count = 0;
  const tick = (): void => {
    if (count < COUNTS) host.observe("counter", () => ({ role: "primary", count: count + 1 }));
    count = Math.min(COUNTS, count + 1);
    socket.send({ host: "n2", port: PORT }, { type: "copy", count });
    host.timers.after(EVERY_US, tick);
  };
  host.timers.after(250_000, tick);
}

/** It takes only the next count, so it never recovers from a gap. */
function copy(host: Host, isAsserting: boolean): void {
  let count = 0;
  const report = (): void => host.observe("counter", () => ({ role: "backup", count }));
  report();
  const onMessage = ({ count: sent }: Copy): void => {
    if (sent === count + 1) count = sent;
    else if (sent > count) host.mark("copy-out-of-order");
    report();
    if (isAsserting) host.always(sent === count, "follows", () => ({ sent, count }));
  };
  host.net.open<Copy>({ port: PORT, codec: jsonCodec<Copy>(), onMessage });
}

/** With `isAsserting` a gap violates an assertion; without, the copy only fails to catch up. */
export function counterScenario(isAsserting: boolean): Scenario {
  return scenario({
    name: "counter",
    title: "a counter and its copy",
    node: (name) => (host) => (name === "n1" ? counter(host) : copy(host, isAsserting)),
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [],
    faults: { kinds: ["kill", "partition", "duplicate"] },
    watch: (control) => {
      let copied = 0;
      control.world.onObservation("counter", (host, _boot, record) => {
        if (host === "n2") copied = (record as { count: number }).count;
      });
      const pending = (): string | null => (copied === COUNTS ? null : `n2 has count ${copied}`);
      return { eventually: [{ name: "catches-up", withinUs: 1_000_000, pending }] };
    },
    checks: [{ name: "nothing", check: () => validVerdict("nothing", 0) }],
  });
}

/** Every run fails, by a monitor that checks at the end and dates the violation at `timeUs`. */
export function judgedLate(timeUs: number): Scenario {
  const evidence = { property: "late", lines: ["it went wrong early"], proof: [], timeUs };
  const verdict = (): Verdict => ({ kind: "invalid", checker: "late", operations: 1, evidence });
  return { ...counterScenario(false), watch: () => ({ monitors: [{ name: "late", verdict }] }) };
}
