/**
 * Raft with snapshots. Reads go through the log. The environment variable BUG selects a bug:
 *
 * vote-not-persisted       The term is stored, but not the vote.
 * stale-reply-counted      A reply from an earlier term counts for the current one.
 * truncate-on-duplicate    A follower cuts its log after each append, even without a conflict.
 * read-without-quorum      A leader that has committed in its term reads its own state.
 * snapshot-drops-sessions  A snapshot lacks the sessions, so a retry is applied twice.
 */
import { jsonCodec } from "seedbed";
import { openLog } from "./log.mjs";
import { copyOf, execute, PORT } from "./store.mjs";

const BUG = process.env.BUG;
const [HEARTBEAT_US, ELECTION_US, BATCH, SNAPSHOT_EVERY] = [75_000, 200_000, 8, 20];

export async function server(host, { peers }, apply = execute) {
  const disk = await openLog(host);
  let [term, vote, entries] = [0, null, []];
  let snapshot = { index: 0, term: 0, state: { data: {}, sessions: {} } };
  for (const record of disk.records) {
    if (record.snapshot) ({ snapshot, entries } = record);
    else if (record.entries) entries.splice(record.after - snapshot.index, Infinity, ...record.entries);
    else ({ term, vote } = record);
  }
  let [role, state, applied] = ["follower", copyOf(snapshot.state), snapshot.index];
  let votes, next, match, timer;
  const last = () => snapshot.index + entries.length;
  const termAt = (index) => (index === snapshot.index ? snapshot.term : entries[index - snapshot.index - 1]?.term);
  const isMajority = (others) => 2 * (others + 1) > peers.length + 1;
  const ballot = () => ({ term, vote: BUG === "vote-not-persisted" ? null : vote });
  const send = (to, message) => disk.whenDurable(() => socket.send({ host: to, port: PORT }, message));

  function store(after, added) {
    entries.splice(after - snapshot.index, Infinity, ...added);
    disk.append({ after, entries: added });
  }
  function install(newer) {
    entries = termAt(newer.index) === newer.term ? entries.slice(newer.index - snapshot.index) : [];
    snapshot = newer;
    disk.replace([ballot(), { snapshot, entries }]);
  }
  function commit(index) {
    if (index <= applied) return;
    while (applied < index) {
      const { command } = entries[applied++ - snapshot.index];
      const reply = apply(state, command);
      if (role === "leader") socket.send({ host: command.client, port: PORT }, reply);
    }
    if (applied - snapshot.index < SNAPSHOT_EVERY + (snapshot.keys ?? 0)) return;
    const kept = copyOf(BUG === "snapshot-drops-sessions" ? { data: state.data } : state);
    install({ index: applied, term: termAt(applied), state: kept, keys: Object.keys(kept.data).length });
  }
  function wait() {
    timer?.cancel();
    timer = host.timers.after(host.random.between(ELECTION_US, 2 * ELECTION_US), () => {
      [role, term, vote, votes] = ["candidate", term + 1, host.name, new Set()];
      disk.append(ballot());
      for (const peer of peers) send(peer, { type: "vote", term, index: last(), lastTerm: termAt(last()) });
      wait();
    });
  }
  function beat() {
    timer.cancel();
    timer = host.timers.after(HEARTBEAT_US, beat);
    peers.forEach(replicate);
  }
  function replicate(peer) {
    const after = Math.min(next[peer] - 1, last());
    if (after < snapshot.index) return send(peer, { type: "snapshot", term, snapshot });
    const batch = entries.slice(after - snapshot.index, after - snapshot.index + BATCH);
    send(peer, { type: "append", term, after, afterTerm: termAt(after), entries: batch, commit: applied });
  }

  const handlers = {
    request({ command }, from) {
      if (role !== "leader") return send(from, { type: "redirect", session: command.session, seq: command.seq });
      if (BUG === "read-without-quorum" && command.value === undefined && termAt(applied) === term)
        return send(from, execute(state, command));
      store(last(), [{ term, command }]);
      for (const peer of peers) if (next[peer] === last()) replicate(peer);
    },
    vote(m, from) {
      const isCurrent = m.lastTerm > termAt(last()) || (m.lastTerm === termAt(last()) && m.index >= last());
      const ok = m.term === term && isCurrent && (vote ?? from) === from;
      if (ok) {
        vote = from;
        disk.append(ballot());
        wait();
      }
      send(from, { type: "voted", term, ok });
    },
    voted(m, from) {
      if (role !== "candidate" || !m.ok || !isMajority(votes.add(from).size)) return;
      [role, next, match] = ["leader", {}, {}];
      for (const peer of peers) [next[peer], match[peer]] = [last() + 1, 0];
      beat();
    },
    append(m, from) {
      const reply = (ok, index) => send(from, { type: "appended", term, ok, index });
      if (m.term < term) return reply(false, applied);
      role = "follower";
      wait();
      if (m.after < snapshot.index) return reply(true, snapshot.index);
      if (termAt(m.after) !== m.afterTerm) return reply(false, Math.min(applied, last()));
      const end = m.after + m.entries.length;
      const first = m.entries.findIndex((entry, i) => termAt(m.after + 1 + i) !== entry.term);
      if (first >= 0) store(m.after + first, m.entries.slice(first));
      else if (BUG === "truncate-on-duplicate" && end < last()) store(end, []);
      commit(Math.min(m.commit, end));
      reply(true, end);
    },
    snapshot(m, from) {
      if (m.term < term) return send(from, { type: "appended", term, ok: false, index: applied });
      role = "follower";
      wait();
      if (m.snapshot.index > applied) {
        install(m.snapshot);
        [state, applied] = [copyOf(snapshot.state), snapshot.index];
      }
      send(from, { type: "appended", term, ok: true, index: m.snapshot.index });
    },
    appended(m, from) {
      if (role !== "leader" || (m.ok ? m.index < next[from] && m.index <= match[from] : m.index + 1 >= next[from]))
        return;
      if (m.ok) match[from] = Math.max(match[from], m.index);
      next[from] = m.index + 1;
      for (let index = last(); index > applied; index--) {
        if (termAt(index) !== term) break;
        if (isMajority(peers.filter((peer) => match[peer] >= index).length)) commit(index);
      }
      if (next[from] <= last()) replicate(from);
    },
  };
  function onMessage(m, from) {
    if (m.term > term) {
      if (role === "leader") wait();
      [role, term, vote] = ["follower", m.term, null];
      disk.append(ballot());
    }
    const isStale = (m.type === "voted" || m.type === "appended") && m.term < term;
    if (!isStale || BUG === "stale-reply-counted") handlers[m.type](m, from.host);
  }
  const socket = host.net.open({ port: PORT, codec: jsonCodec(), onMessage });
  wait();
}
