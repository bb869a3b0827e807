/**
 * A simulated operator that repeatedly changes the Raft group: it adds hosts, promotes learners, and replaces and
 * removes voters. Replacing a member that has lost its disk takes priority. Like a person, the operator sometimes
 * leaves a change half done for a while, repeats a request at once, or makes an invalid request.
 *
 * It follows two rules that the group cannot enforce. There are always at least `VOTERS_MIN` voters. No two voters
 * share a host, because another loss of that host's disk would affect both.
 */
import { Random } from "../../sim/random.ts";
import type { Address, Host } from "../../sim/host.ts";
import { createKvAdmin, type GroupView, type KvAdmin } from "../../systems/kv/admin.ts";
import type { KvTransport } from "../../systems/kv/transport.ts";
import { hostOf } from "../../systems/raft/identities.ts";
import type { MembershipChange } from "../../systems/raft/changes.ts";
import type { NodeId } from "../../systems/raft/message.ts";
import { bootUsOf } from "../untidy.ts";
import { has, type KvContext } from "./settings.ts";

const VOTERS_MIN = 3;
const VOTERS_MAX = 5;
const LEARNERS_MAX = 2;
/** Maximum number of the operator's iterations. The chaos phase ends before it is reached. */
const TURNS_MAX = 200;
const ANSWER_US_MAX = 60_000;
const PAUSE_US_MAX = 120_000;
const LINGER_US_MAX = 1_500_000;
const LINGER_PER_MILLION = 40_000;
const MISTAKE_PER_MILLION = 120_000;
/**
 * The `switch` cases that `chooseChange` draws from when `isEager` is set. Most of them lead towards a joint
 * configuration.
 */
const EAGER_CASES: readonly number[] = [0, 0, 1, 2, 3, 3, 5];
const EAGER_PAUSE_US_MAX = 40_000;
const UNKNOWN_ID = 9_999;

/**
 * Starts the operator that changes the group during the chaos phase. Does nothing unless `host` is the first client's
 * host.
 */
export function operateGroup(
  host: Host,
  { settings, nodes, clients }: KvContext,
  { port, transport }: { readonly port: number; readonly transport: KvTransport },
): void {
  if (host.name !== clients[0]) return;
  const random = new Random(String(settings.transferDraw), `group/${host.boot.incarnation}`);
  const admin = createKvAdmin(host, { timeoutUs: ANSWER_US_MAX, random, transport });
  const servers = nodes.map((name) => ({ host: name, port }));
  // A run with `losesLeader` stops the leader during a particular kind of membership change, so its operator makes
  // changes more often.
  const isEager = has(settings, "losesLeader");
  const pauseUsMax = (): number => {
    if (isEager) return EAGER_PAUSE_US_MAX;
    return random.chance(LINGER_PER_MILLION) ? LINGER_US_MAX : PAUSE_US_MAX;
  };
  host.spawn("group-operator", async () => {
    for (
      let turn = 0;
      turn < TURNS_MAX && host.clock.monotonicUs() - bootUsOf(settings) < settings.chaosUs;
      turn += 1
    ) {
      await host.timers.sleep(random.between(1, pauseUsMax()));
      if (host.clock.monotonicUs() - bootUsOf(settings) < settings.chaosUs)
        await takeTurn(host, admin, servers, { random, isEager });
    }
  });
}

type OperatorOptions = { readonly random: Random; readonly isEager: boolean };

async function takeTurn(
  host: Host,
  admin: KvAdmin,
  servers: readonly Address[],
  { random, isEager }: OperatorOptions,
): Promise<void> {
  const views = await askAll(admin, servers);
  const leader = views.reduce<ServerView | null>(
    (best, answer) => (answer.view.isLeader && answer.view.term > (best?.view.term ?? -1) ? answer : best),
    null,
  );
  if (leader === null) return;
  const up = views.map(({ view }) => view.member);
  const change = chooseChange({ leader: leader.view, up, hosts: servers.length, random, isEager });
  const ask = async (server: Address, request: MembershipChange): Promise<void> =>
    host.mark((await admin.change(server, request)) === null ? "kv.group-changed" : "kv.change-refused");
  if (change !== null) await ask(leader.server, change);
  if (random.chance(MISTAKE_PER_MILLION))
    await ask(random.pick([leader, leader, random.pick(views)]).server, withMistake(change ?? {}, leader.view, random));
}

/** Returns a mistaken request: either `change` again, or a change that every leader must refuse. */
function withMistake(change: MembershipChange, { configuration }: GroupView, random: Random): MembershipChange {
  const { voters, learners } = configuration;
  const learner = learners[0] ?? UNKNOWN_ID;
  return random.pick([
    change,
    { promote: [...learners, UNKNOWN_ID] },
    { promote: [learner], remove: [learner] },
    { remove: [...learners, UNKNOWN_ID] },
    { add: [...(change.add ?? []), random.pick(voters)] },
  ]);
}

type ServerView = { readonly server: Address; readonly view: GroupView };

async function askAll(admin: KvAdmin, servers: readonly Address[]): Promise<readonly ServerView[]> {
  const answers: ServerView[] = [];
  for (const server of servers) {
    const view = await admin.group(server);
    if (view !== null) answers.push({ server, view });
  }
  return answers;
}

type Situation = OperatorOptions & {
  readonly leader: GroupView;
  /** The ids of the servers that replied, whether or not they are in the configuration. */
  readonly up: readonly NodeId[];
  readonly hosts: number;
};

/** Chooses the next membership change, or returns null if there is none to make in this iteration. */
function chooseChange({ leader, up, hosts, random, isEager }: Situation): MembershipChange | null {
  const { voters, learners } = leader.configuration;
  const places = Array.from({ length: hosts }, (_, i) => ({ id: i + 1 }));
  const isOneHost = (a: NodeId, b: NodeId): boolean => hostOf(places, a) === hostOf(places, b);
  // A member has lost its disk if its host now replies under another id.
  const lost = [...voters, ...learners].filter((id) => up.some((other) => other !== id && isOneHost(id, other)));
  const ready = learners.filter((id) => up.includes(id));
  const outsiders = up.filter((id) => !voters.includes(id) && !learners.includes(id));
  const lostVoter = lost.find((id) => voters.includes(id));
  const [learner] = ready;
  if (lostVoter !== undefined) {
    const successor = ready.find((id) => !voters.some((voter) => voter !== lostVoter && isOneHost(voter, id)));
    if (successor !== undefined) return { promote: [successor], remove: [lostVoter] };
    return outsiders.length === 0 ? null : { add: [random.pick(outsiders)] };
  }
  if (lost.length > 0) return { remove: lost };
  const victim = random.pick(voters);
  switch (isEager ? random.pick(EAGER_CASES) : random.below(6)) {
    case 0:
      return outsiders.length === 0 || learners.length >= LEARNERS_MAX ? null : { add: [random.pick(outsiders)] };
    case 1:
      return learner === undefined || voters.length >= VOTERS_MAX ? null : { promote: [learner] };
    case 2:
      return voters.length > VOTERS_MIN ? { remove: [victim] } : null;
    case 3:
      return learner === undefined ? null : { promote: [learner], remove: [victim] };
    case 4:
      return learners.length < LEARNERS_MAX ? null : { remove: [random.pick(learners)] };
    default:
      // Promote all available learners at once, so that one change can replace two of three voters.
      return ready.length < 2 ? null : { promote: ready, remove: random.shuffle([...voters]).slice(0, ready.length) };
  }
}
