/** The rules for valid responses and refusals to requests about membership, leadership and member status. */
import type { RaftConfigurationRecord } from "../raft/record.ts";
import type { Exchange, Rule } from "./call.ts";
import type { StoreState } from "./commands-monitor.ts";
import { type EtcdLimits, membersIn, peerUrlAt, votersIn } from "./group.ts";
import { type Fields, fieldsIn, isEqual, listOf, numberOf, textOf, withoutZeros } from "./requests.ts";
import { answered } from "./store-rules.ts";

export const CLUSTER_RULES: { readonly [method: string]: Rule } = {
  "maintenance/status": answered(isStatus),
  "cluster/member/list": answered(listsMembers),
  "cluster/member/add": (exchange) => {
    const { request, response, refused, limits } = exchange;
    const host = limits.hosts.find((each) => hasUrlOf(request, each));
    if (host === undefined) return refused === "bad-urls";
    const isThere = (id: number): boolean => hostOfMember(id, exchange) === host;
    if (refused === "urls-exist") return ever(exchange, (group) => membersIn(group).some(isThere));
    if (refused === "too-many-learners") return ever(exchange, ({ learners }) => learners.length > 0);
    const { ID, ...member } = fieldsIn(response["member"]);
    const isNew = isThere(Number(ID)) && isEqual(member, { peerURLs: request["peerURLs"]!, isLearner: true });
    return changes(exchange, () => isNew && listed(response, ID) !== undefined) || refused === "member-exists";
  },
  "cluster/member/remove": (exchange) => {
    const { request, response, refused } = exchange;
    const id = Number(request["ID"]);
    if (refused === "member-not-found") return ever(exchange, (group) => !membersIn(group).includes(id));
    const wasMember = ever(exchange, (group) => membersIn(group).includes(id));
    return wasMember && changes(exchange, () => listed(response, request["ID"]) === undefined);
  },
  "cluster/member/promote": (exchange) => {
    const { request, response, refused } = exchange;
    const id = Number(request["ID"]);
    const wasLearner = ever(exchange, ({ learners }) => learners.includes(id));
    if (refused === "not-a-learner") return ever(exchange, (group) => votersIn(group).includes(id));
    if (refused === "member-not-found") return ever(exchange, (group) => !membersIn(group).includes(id));
    const isVoter = (): boolean => listed(response, request["ID"])?.["isLearner"] === undefined;
    return wasLearner && (refused === "learner-lags" || changes(exchange, isVoter));
  },
  "cluster/member/start": (exchange) => {
    const { request, response, refused, states } = exchange;
    const isThere = (id: number): boolean => hasUrlOf(request, hostOfMember(id, exchange));
    if (refused === "member-not-found") return ever(exchange, (group) => !membersIn(group).some(isThere));
    const isTaken = (id: number): boolean =>
      states.some(({ members }) => (members.get(String(id))?.["boot"] ?? request["boot"]) !== request["boot"]);
    if (refused === "member-exists") return ever(exchange, (group) => membersIn(group).filter(isThere).some(isTaken));
    const ID = textOf(response["ID"]);
    return isThere(Number(ID)) && states.some(({ members }) => members.get(ID)?.["boot"] === request["boot"]);
  },
  "maintenance/transfer-leadership": (exchange) => {
    const { request, refused, member, group } = exchange;
    const id = Number(request["targetID"]);
    if (refused === "bad-transferee") return ever(exchange, (each) => !votersIn(each).includes(id));
    return refused === null && group.leaders.get(member.state.term) === id;
  },
};

type Host = EtcdLimits["hosts"][number];

function hasUrlOf({ peerURLs = [] }: Fields, host: Host | undefined): boolean {
  return (peerURLs as readonly string[]).includes(peerUrlAt(host));
}

/**
 * Returns the host of a member. A member that was added later is found by its peer URL, and an initial member by its
 * id.
 */
function hostOfMember(id: number, { states, limits }: Exchange): Host | undefined {
  const record = states.at(-1)!.members.get(String(id)) ?? {};
  return "peerURLs" in record ? limits.hosts.find((host) => hasUrlOf(record, host)) : limits.hosts[id - 1];
}

function ever({ group }: Exchange, holds: (configuration: RaftConfigurationRecord) => boolean): boolean {
  return group.configurations.some(holds);
}

function listed({ members }: Fields, id: unknown): Fields | undefined {
  return listOf(members).find(({ ID }) => ID === id);
}

/**
 * True if a membership change either took effect or was refused with "no-quorum". That refusal is always accepted,
 * because only the leader knows which members are up.
 */
function changes(exchange: Exchange, isDone: () => boolean): boolean {
  return exchange.refused === "no-quorum" || (answered(listsMembers)(exchange) && isDone());
}

function listsMembers(exchange: Exchange, { members }: StoreState): boolean {
  const found = listOf(exchange.response["members"]);
  return ever(exchange, (group) => {
    const expected = membersIn(group).map((id): Fields => {
      const host = hostOfMember(id, exchange);
      const record = members.get(String(id)) ?? {};
      const isFounder = !("peerURLs" in record);
      const { peerURLs = [peerUrlAt(host)] } = record;
      // Expect a member's name and client URLs only after it has published them. An initial member always has its name.
      const name = isFounder || "name" in record ? (host?.host ?? "") : "";
      const clientURLs = "name" in record ? [`http://${host?.host}:${host?.clientPort}`] : [];
      return withoutZeros({ ID: String(id), peerURLs, isLearner: !votersIn(group).includes(id), name, clientURLs });
    });
    return expected.length === found.length && expected.every((one) => found.some((other) => isEqual(one, other)));
  });
}

function isStatus(exchange: Exchange, { view, alarms, size }: StoreState): boolean {
  const { response, member, group } = exchange;
  const { leader, version, errors = [], isLearner = false } = response;
  const { node, term, role, commit } = member.state;
  const said = (name: string): number => numberOf(response[name]);
  const expectedErrors = [
    ...(leader === undefined ? ["etcdserver: no leader"] : []),
    ...alarms.map(({ memberID = "0", alarm }) => `memberID:${memberID} alarm:${alarm} `),
  ];
  const liveBytes = view.keys().reduce((sum, key) => sum + (view.get(key)?.value.length ?? 0), 0);
  return (
    /^\d+\.\d+\.\d+$/.test(textOf(version)) &&
    isEqual(errors, expectedErrors) &&
    said("raftTerm") === term &&
    said("raftIndex") === commit &&
    said("raftAppliedIndex") <= commit &&
    said("dbSize") >= liveBytes &&
    (size === null || said("dbSize") === size || exchange.limits.engineUsMax > 0) &&
    (leader === undefined ? role !== "leader" : group.leaders.get(term) === Number(leader)) &&
    ever(exchange, ({ learners }) => learners.includes(node) === isLearner)
  );
}
