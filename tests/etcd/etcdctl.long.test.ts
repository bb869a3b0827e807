/** One session of Debian's etcdctl at a follower of `seedbed serve etcd` and at one of Debian's etcd. */
import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { CALM, clientOf, type Etcdctl, etcdctl, serversOf } from "./served.ts";
import { ETCD, type Member, type Servers, until } from "./servers.ts";
import { stablePort } from "../ports.ts";

class Session {
  /** Each command and its output, with names in place of ids and ports. */
  readonly transcript: string[] = [];
  readonly servers: Servers;
  readonly #names: Map<string, string> = new Map();
  readonly ids: Map<Member, string> = new Map();
  leader!: Member;
  follower!: Member;

  constructor(servers: Servers) {
    this.servers = servers;
  }

  /** Members are named by their roles, since either cluster may elect any of them. */
  async start(): Promise<void> {
    const others = ["follower", "other"];
    for (const member of await this.servers.found(3, CALM)) {
      const { header, leader } = await clientOf(member.url).call("maintenance/status");
      const role = leader === header!.member_id ? "leader" : others.shift()!;
      if (role === "leader" || role === "follower") this[role] = member;
      this.meet(member, role);
      this.ids.set(member, BigInt.asUintN(64, BigInt(header!.member_id)).toString(16));
    }
  }

  meet({ name, port, peerPort }: Member, role: string): void {
    this.name(name, role);
    this.name(`127.0.0.1:${port}`, `${role}:client`);
    this.name(`127.0.0.1:${peerPort}`, `${role}:peer`);
  }

  name(text: string, name: string): void {
    this.#names.set(text, name);
  }

  begin(command: string, at: Member = this.follower, input?: string): Etcdctl {
    return etcdctl(at.url, command.split(" "), input);
  }

  /** `edit` removes what the documented differences affect. */
  note(command: string, output: string, edit: (text: string) => string = (text) => text): void {
    const roleOf = (id: string): string => {
      const [member] = [...this.ids].find(([, known]) => known === id.replace(/^0+/, "")) ?? [];
      return member === undefined ? id : `<${this.#names.get(member.name)}>`;
    };
    const named = `$ ${command}\n${output}`
      .replace(/(?<=Member |from |to |member (?:promote|update|remove) |move-leader ) *([\da-f]+)\b/g, (_, id) =>
        roleOf(id),
      )
      .replace(/(?<=^|:\d+, )[\da-f]+(?=, (?:started|unstarted|3\.\d))/gm, roleOf)
      .replace(/cluster +[\da-f]+$/gm, "cluster <id>")
      .replace(/"(cluster_id|member_id|raft_term)":\d+/g, '"$1":0')
      .replace(
        /127\.0\.0\.1:\d+|\b[\da-f]{12,16}\b|\bn\d\b/g,
        (text) => this.#names.get(text.replace(/^0+/, "")) ?? text,
      );
    this.transcript.push(edit(named));
  }

  async run(
    command: string,
    options: { input?: string; at?: Member; edit?: (text: string) => string } = {},
  ): Promise<string> {
    const output = await this.begin(command, options.at, options.input).done;
    this.note(command, output, options.edit);
    return output;
  }

  /** etcd refuses changes of the members for some seconds after a member has connected. */
  async insist(command: string): Promise<string> {
    return await until(`${command} succeeds`, async () => {
      const output = await this.begin(command).done;
      if (/^exit \d/m.test(output)) throw new Error(output);
      return output;
    });
  }

  async grant(ttl: number, name: string): Promise<string> {
    const output = await this.begin(`lease grant ${ttl}`).done;
    const id = output.split(" ")[1]!;
    this.name(id.replace(/^0+/, ""), name);
    this.note(`lease grant ${ttl}`, output);
    return id;
  }
}

const lines = (process: Etcdctl, count: number): Promise<boolean> =>
  until(`etcdctl prints ${count} lines`, () => process.output().split("\n").length > count);
const sorted = (text: string): string => text.split("\n").sort().join("\n");
const withoutLeases = (text: string): string => text.replace(/\/[\da-f]{10,16}$/gm, "/<lease>");

async function keys(session: Session): Promise<void> {
  const commands = `put a 1|put a 2 --prev-kv|put b/1 x|put b/2 ü|get a|get missing|get a --rev 2|get a --rev 99
    |get b --prefix|get a c --keys-only --limit 2|get a --from-key --order DESCEND --sort-by MODIFY -w json
    |get a --consistency s --print-value-only|put a --ignore-value|put missing --ignore-value|del b/1 --prev-kv|del missing`;
  for (const command of commands.split("|")) await session.run(command.trim());
  for (const compared of ['value("a") = "2"', 'mod("a") < "2"'])
    await session.run("txn", { input: `${compared}\n\nput t yes\nget a\n\nget t\ndel t\n\n` });
  await session.run("txn", { input: "\nput t 1\nput t 2\n\n\n" });
  const digest = (text: string): string => `${text.length} ${createHash("sha256").update(text).digest("hex")}`;
  await session.run("put large", { input: "0123456789".repeat(100_000) });
  expect(await session.run("get large --print-value-only", { at: session.leader, edit: digest })).toHaveLength(
    1_000_001,
  );
  await session.run("put large", { input: "x".repeat(1_700_000) });
  await session.run("del large");
}

async function watches(session: Session): Promise<void> {
  const watch = session.begin("watch b --prefix --rev 1 --prev-kv");
  await lines(watch, 11);
  await session.run("put b/3 live", { at: session.leader });
  await lines(watch, 14);
  session.note("watch", await watch.interrupt());
  await session.run("compaction 5");
  await session.run("compaction 4");
  await session.run("get a --rev 3");
  await session.run("watch a --rev 2");
}

async function leases(session: Session): Promise<void> {
  const long = await session.grant(600, "long");
  const edit = (text: string): string => text.replace(/remaining\(5\d\ds\)/, "remaining(…)");
  await session.run(`put leased v --lease ${long}`);
  await session.run(`lease timetolive ${long} --keys`, { edit });
  await session.run(`lease keep-alive ${long} --once`);
  const renewing = session.begin(`lease keep-alive ${long}`);
  await lines(renewing, 1);
  session.note("lease keep-alive", await renewing.interrupt());
  await session.run("lease list");
  for (const command of ["revoke", "revoke", "timetolive", "keep-alive --once"])
    await session.run(`lease ${command} ${long}`);
  await session.run("get leased");
  await session.run(`put leased v --lease ${long}`);
  const short = await session.grant(1, "short");
  await until("the lease expires", async () => (await session.begin("lease list").done).startsWith("found 0"));
  await session.run(`lease timetolive ${short}`);
}

async function locks(session: Session): Promise<void> {
  const waiters = async (name: string): Promise<boolean> =>
    (await session.begin(`get ${name} --prefix --keys-only`).done).split("/").length === 3;
  await session.run("lock mutex echo inside");
  for (const [first, second, count] of [
    ["lock mutex", "lock mutex", 2],
    ["elect post one", "elect post two", 2],
  ] as const) {
    const name = first.split(" ")[1]!;
    const holder = session.begin(first);
    await lines(holder, count);
    const waiter = session.begin(second);
    await until("the second client waits", () => waiters(name));
    const observer = name === "post" ? session.begin("elect post --listen") : null;
    if (observer !== null) await lines(observer, 2);
    session.note(`${second} (waiting)`, waiter.output());
    session.note(first, await holder.interrupt(), withoutLeases);
    await lines(waiter, count);
    if (observer !== null) await lines(observer, 4);
    if (observer !== null) session.note("elect --listen", await observer.interrupt(), withoutLeases);
    session.note(second, await waiter.interrupt(), withoutLeases);
  }
}

async function maintenance(session: Session): Promise<void> {
  const { follower, leader, ids } = session;
  const edit = (text: string): string => text.replace(/memberID:\d+/, "memberID:<id>");
  await session.run("alarm list");
  await clientOf(follower.url).call("maintenance/alarm", { action: "ACTIVATE", alarm: "NOSPACE", memberID: "1" });
  await session.run("alarm list", { edit });
  await session.run("put a full");
  await session.run("alarm disarm", { edit });
  await session.run("put a again");
  await session.run("defrag");
  await session.run("endpoint health --cluster", { edit: (text) => sorted(text.replace(/took = .*/g, "took")) });
  const figures = /3\.[\d.]+, [\d.]+ [kM]?B, (\w+, \w+), \d+, \d+, \d+/g;
  await session.run("endpoint status --cluster", {
    edit: (text) => sorted(text.replace(figures, "<version>, <size>, $1, <log>")),
  });
  const hashes = await session.run("endpoint hashkv --cluster", {
    edit: (text) => sorted(text.replace(/, \d+$/gm, "")),
  });
  expect(new Set(hashes.match(/, \d+$/gm)).size).toBe(1);
  await session.run(`move-leader ${ids.get(leader)}`);
  await session.run(`move-leader ${ids.get(follower)}`, { at: leader });
  await session.run(`move-leader ${ids.get(leader)}`, { at: follower });
}

async function members(session: Session): Promise<void> {
  // etcd lists what the member has applied; the read before brings it up to date.
  const list = async (): Promise<void> => {
    await session.insist("get a");
    await session.run("member list", { edit: sorted });
  };
  await list();
  const added = await session.servers.add();
  session.meet(added, "added");
  const printed = await session.insist(`member add n4 --learner --peer-urls ${added.peerUrl}`);
  const id = /Member +(\w+)/.exec(printed)![1]!;
  session.ids.set(added, id);
  session.note("member add", printed, (text) => sorted(text.replace(/[",]/g, "\n")));
  await list();
  await session.run(`member promote ${id}`);
  await session.run(`member add n5 --peer-urls ${session.leader.peerUrl}`);
  const flags = {
    ...CALM,
    "initial-cluster": /INITIAL_CLUSTER="(.*)"/.exec(printed)![1]!,
    "initial-cluster-state": "existing",
  };
  added.start(flags);
  await until("it has started", async () => (await session.insist("member list")).includes(`, n4, `));
  await list();
  session.note("member promote", await session.insist(`member promote ${id}`));
  await session.run(`member promote ${id}`);
  await session.run(`member update ${id} --peer-urls ${session.leader.peerUrl}`);
  await session.run(`member update 99 --peer-urls http://127.0.0.1:1`);
  await added.kill();
  added.peerPort = await stablePort();
  session.meet(added, "added");
  session.name(`127.0.0.1:${added.peerPort}`, "moved:peer");
  await session.run(`member update ${id} --peer-urls ${added.peerUrl}`);
  await session.run("put a moved");
  await added.start(CALM).healthy();
  await session.run("get a", { at: added });
  await list();
  session.note("member remove", await session.insist(`member remove ${id}`));
  await added.exited;
  await session.run(`member remove ${id}`);
  await list();
}

async function transcriptOf(servers: Servers): Promise<string[]> {
  const session = new Session(servers);
  await session.start();
  for (const part of [keys, watches, leases, locks, maintenance, members]) await part(session);
  return session.transcript;
}

test("etcdctl prints the same at a follower as it does for etcd", async () => {
  const [ours, theirs] = await Promise.all([transcriptOf(serversOf()), transcriptOf(serversOf(ETCD))]);
  expect(ours).toEqual(theirs);
  // The session has 18 deliberate mistakes: any other command must succeed.
  const failed = theirs.filter((entry) => /^exit \d/m.test(entry));
  expect([theirs.length, failed.length]).toEqual([80, 18]);
});
