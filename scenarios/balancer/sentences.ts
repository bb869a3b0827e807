/** Turns the observations of the balancer and its TCP proxy into sentences for the explanation of a failure. */
import { splitBackend } from "../../checkers/balancer/backends.ts";
import { CLASS_NAMES } from "../../checkers/balancer/candidates.ts";
import type { ProxyRecord, ProxyRecords } from "../../checkers/balancer/proxy-record.ts";
import type {
  AttemptRecord,
  BalancerRecords,
  CandidateRecord,
  DatagramRecord,
  StepRecord,
} from "../../checkers/balancer/record.ts";
import { entriesOf } from "../../checkers/balancer/texts.ts";
import type { Sentence, Sentences } from "../../run/definition/sentences.ts";
import { reachSentence } from "../membership/sentences.ts";

export function balancerSentences(): Sentences<BalancerRecords & ProxyRecords> & Sentences {
  return {
    "balancer.choice": ({ vip, connection, chosen, other, pool, candidateClass, passedOver = [] }) => {
      const over = other === null ? "" : ` over ${candidateText(other)}`;
      const left = passedOver.map((each) => `; leaves out ${each.backend} as ${CLASS_NAMES[each.candidateClass]}`);
      return {
        text: `chooses ${candidateText(chosen)}${over} for connection ${connection} to ${vip}, among ${pool} that are ${CLASS_NAMES[candidateClass]}${left.join("")}`,
        about: [
          chosen.backend,
          `connection ${connection}`,
          ...[other ?? [], passedOver].flat().map(({ backend }) => backend),
        ],
      };
    },
    "balancer.attempt": attemptSentence,
    "balancer.forgot": ({ backend }) => ({
      text: `discards its statistics of ${backend}`,
      about: [backend],
      values: { [`breaker of ${backend}`]: "discarded" },
    }),
    "balancer.idle": ({ connections }) =>
      connections.map((id) => ({ text: `finds connection ${id} idle`, about: [`connection ${id}`] })),
    "balancer.reach": ({ reachable }) => ({
      text: `balances over the nodes ${list(reachable)}`,
      about: ["reachable nodes"],
    }),
    "membership.reach": reachSentence,
    "balancer.step": stepSentence,
    "balancer.diff": ({ added, removed, changed }) => [
      ...added.map(({ vip, backends }) => of(`plans to add ${vip} with ${list(backends)}`, vip)),
      ...removed.map((vip) => of(`plans to remove ${vip}`, vip)),
      ...changed.map((each) => of(`plans to change ${each.vip}: ${changeText(each)}`, each.vip)),
    ],
    "balancer.entries": ({ vip, backends }) => ({
      ...of(`reads from the replicated map that ${vip} has ${list(backends)}`, vip),
      values: { [`map entries of ${vip}`]: list(backends) },
    }),
    "balancer.write": ({ vip, isForeign, ...change }) =>
      of(
        `${isForeign ? "sees another program write" : "writes"} ${vip} in the replicated map: ${changeText(change)}`,
        vip,
        [...change.added, ...change.removed],
      ),
    "balancer.publish": (change) => {
      const parts = [...change.added, ...change.removed].map((entry) => entry.split(" "));
      if (parts.length === 0) return null;
      return {
        text: `decides to publish: ${changeText(change)}`,
        about: parts.flatMap(([vip, entry]) => of("", vip!, [entry!]).about),
      };
    },
    "balancer.written": ({ isRefused }) => (isRefused ? "has its write refused by the replicated map" : null),
    "balancer.task": (record) => {
      const { task, state, backend, weight, labels, isServing } = record;
      const value = `${state}, weight ${weight}${isServing ? "" : ", not serving"}`;
      return {
        text: `runs task ${task} at ${backend} (labels ${list(labels)}), now ${value}`,
        about: [backend, ...entriesOf(record).map((entry) => entry.split(" ")[0]!)],
        values: { [`task of ${backend}`]: value },
      };
    },
    "balancer.poll": ({ isAnswered }) => ({
      text: isAnswered ? "polls its tasks" : "fails to poll its tasks",
      about: ["publisher"],
    }),
    "balancer.notice-lost": () => "misses a notification of the replicated map",
    "balancer.received": (record) => packetSentence("gets", "from", record),
    "balancer.sent": (record) => packetSentence("sends", "to", record),
    "balancer.verified": ({ vip, error, servers }) =>
      of(`requests ${vip}: ${error === "" ? `served by ${list(servers)}` : error}`, vip),
    "proxy.socket": (record) => ({
      text: `${proxyText(record)} (connection ${record.client})`,
      about: [`connection ${record.client}`],
    }),
    "proxy.backends": (backends) => `now has the backends ${list(backends)}`,
    "proxy.exchange": (record) =>
      record.type === "short"
        ? `has only ${record.bytes} of ${record.dueBytes} bytes at the end of exchange ${record.id}`
        : null,
    "proxy.listed": () => null,
    "proxy.stop": () => "calls drain on its proxy",
    "proxy.drained": () => "sees that drain resolves",
    "proxy.connections": (count) => `calls connections(), which returns ${count}`,
  };
}

function attemptSentence({
  kind,
  connection,
  backend,
  waitsFor,
  request,
  tookUs,
  pending,
  failures,
  isTripped,
}: AttemptRecord): Sentence {
  const what = waitsFor === "accept" ? "its opening" : `request ${request}`;
  const deed = {
    begin: `waits for ${backend} to answer ${what}`,
    success: `counts a success of ${backend} after ${tookUs} us, for ${what}`,
    failure: `counts a failure of ${backend} after ${tookUs} us, for ${what}`,
    abandoned: `stops waiting for ${backend} after ${tookUs} us, for ${what}`,
    forget: `stops tracking a connection to ${backend}`,
  }[kind];
  const breaker = `${isTripped ? "open" : "closed"}, failure count ${failures}`;
  return {
    text: `${deed} (connection ${connection}; ${pending} pending${failures ? `; breaker ${breaker}` : ""})`,
    about: [backend, `connection ${connection}`],
    values: { [`breaker of ${backend}`]: breaker },
  };
}

function stepSentence(step: StepRecord): Sentence {
  switch (step.kind) {
    case "add-service":
    case "change-service":
    case "remove-service": {
      const backends = "backends" in step ? step.backends : [];
      const text =
        "backends" in step ? `installs ${step.vip} with ${list(backends)}` : `removes the service ${step.vip}`;
      return { ...of(text, step.vip), values: { [`installed backends of ${step.vip}`]: list(backends) } };
    }
    case "add-route":
      return { text: `routes ${step.endpoint} to ${step.vip}`, about: [step.vip, step.endpoint] };
    case "remove-route":
      return { text: `removes the route of ${step.endpoint}`, about: [step.endpoint] };
    default: {
      const verb = step.kind === "show-name" ? "publishes" : "withdraws";
      return {
        text: `${verb} the name ${step.name} with the address ${step.address}`,
        about: [step.name, step.address],
      };
    }
  }
}

function packetSentence(verb: string, direction: string, { peer, packet }: DatagramRecord): Sentence {
  const { type, payload: _, protocol: __, ...fields } = packet;
  const parts = Object.entries(fields).map(([name, value]) => `${name} ${value}`);
  const about = fields["connection"] === undefined ? "packets" : `connection ${fields["connection"]}`;
  return { text: `${verb} ${type} ${direction} ${peer.host} (${parts.join(", ")})`, about: [about] };
}

function proxyText(record: ProxyRecord): string {
  if (record.type === "connect") return `connects to ${record.backend}`;
  if (!("side" in record))
    return {
      accept: "accepts a client",
      connected: "is connected to the backend",
      "connect-failed": "fails to connect",
    }[record.type];
  const side = `the ${record.side}`;
  if (record.type === "data") return `reads ${record.bytes} bytes from ${side}`;
  if (record.type === "write")
    return `writes ${record.bytes} bytes to ${side}${record.isFull ? "; the send buffer is full" : ""}`;
  return {
    drain: `finds room again in the send buffer to ${side}`,
    "peer-end": `sees ${side} end its stream`,
    closed: `sees the socket of ${side} close`,
    error: `gets an error on the socket of ${side}`,
    end: `ends its stream to ${side}`,
    reset: `resets ${side}`,
    close: `closes the socket of ${side}`,
    "keep-alive": `sets the keep-alive probes to ${side}`,
    pause: `stops reading from ${side}`,
    resume: `resumes reading from ${side}`,
  }[record.type];
}

/** Describes a candidate backend. `costQ8` is its average latency in 256ths of a microsecond. */
function candidateText({ backend, costQ8, pending, weight }: CandidateRecord): string {
  return `${backend} (latency ${Math.round(costQ8 / 256)} us, ${pending} pending, weight ${weight})`;
}

function of(text: string, vip: string, entries: readonly string[] = []): Sentence {
  return { text, about: [vip, ...entries.map((entry) => splitBackend(entry)[0])] };
}

function changeText({
  added,
  removed,
}: {
  readonly added: readonly string[];
  readonly removed: readonly string[];
}): string {
  return [...added.map((each) => `add ${each}`), ...removed.map((each) => `remove ${each}`)].join(", ") || "no change";
}

function list(names: readonly string[]): string {
  return names.join(" ") || "none";
}
