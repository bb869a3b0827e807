/**
 * Listeners that call back into membership. The listeners of mirror.ts are registered later, and check the effect. The
 * listeners here never throw, because that would crash the node like any uncaught error.
 */
import type { Host } from "../../sim/host.ts";
import type { Membership } from "../../systems/membership/membership.ts";
import { MEMBERSHIP_TOPIC } from "./program.ts";

/**
 * Maximum number of reentrant calls per listener and boot. Each call notifies further listeners, so without a limit the
 * cluster would never become quiet.
 */
const CALLS_MAX = 3;
const PROPERTY = "membership-listeners";

export function listenReentrantly(host: Host, membership: Membership, flushUs: number): void {
  const { overlay, gm, routes, multicast, kv } = membership;
  const callBack = (peer: string): void => {
    multicast.send(MEMBERSHIP_TOPIC, Uint8Array.of(1));
    overlay.checkNow(peer);
    overlay.recommend(host.random.pick([peer, ...overlay.passiveView()]));
  };
  const occasionally = (call: (peer: string) => void): ((peer: string) => void) => {
    let calls = 0;
    return (peer) => (host.random.chance(200_000) && calls++ < CALLS_MAX ? call(peer) : undefined);
  };

  const onNeighbour = occasionally(callBack);
  const onReach = occasionally(callBack);
  overlay.onChange(({ peer }) => onNeighbour(peer));
  routes.onReach(({ added, removed }) => onReach(added[0] ?? removed[0]!));

  const onRecord = occasionally(callBack);
  const onMessage = occasionally(callBack);
  gm.onChange(({ after }) => onRecord(after?.node ?? host.name));
  multicast.subscribe(MEMBERSHIP_TOPIC, ({ origin }) => onMessage(origin));

  const key = `listener/${host.name}`;
  let notices = 0;
  const write = async (member: string): Promise<void> => {
    const before = notices;
    const { kind } = await kv.requestOp(key, null, [{ kind: "add", field: "writers", members: [member] }]);
    // Wait for two flush intervals in separate sleeps, because timers that a pause has delayed fire together.
    for (let i = 0; i < 2; i++) await host.timers.sleep(flushUs + 1);
    host.always(kind !== "ok" || notices > before, PROPERTY, () => "a subscriber was not notified of its own write");
  };
  const onNotice = occasionally((member) => void write(member));
  kv.subscribe("", ({ entries }) => {
    if (entries.some((entry) => entry.key === key)) notices += 1;
    onNotice(host.name);
  });
}
