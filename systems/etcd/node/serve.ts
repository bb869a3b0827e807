/** Runs an etcd member in this process, and serves etcd's gRPC API. See systems/etcd/docs/serve-etcd.md. */
import type * as Grpc from "@grpc/grpc-js";
import { StartError } from "../../../runtime/real/errors.ts";
import { logLine } from "../../../runtime/real/log.ts";
import { type ProgramOptions, type RunningProgram, runProgram } from "../../../runtime/real/run-program.ts";
import type { Disk, Host } from "../../../sim/host.ts";
import { diskProblemOf, type ProblemOf, startHousekeeping } from "../../kit/node/housekeeping.ts";
import { EtcdError } from "../errors.ts";
import { make } from "../messages.ts";
import { MemberError } from "../open/identity.ts";
import { type RunningMember, type StartOptions, startMember } from "../open/member.ts";
import { verifyDisk } from "../open/offline-backup.ts";
import { compactRegularly } from "./auto-compaction.ts";
import { openBackupFile } from "./backup-file.ts";
import type { EtcdConfig } from "./config.ts";
import { HealthService } from "./health-service.ts";
import { Listeners } from "./listeners.ts";
import { Metrics } from "./metrics.ts";
import { pageServer } from "./pages.ts";
import { Services } from "./services.ts";
import { stallInterceptor } from "./stalls.ts";
import { DATA_FORMAT, startErrorOf } from "./stopped-member.ts";

type Front = { readonly grpc: typeof Grpc; readonly config: EtcdConfig; readonly listeners: Listeners };

type Overrides = Partial<ProgramOptions> & {
  /** If true, monitors the free disk space and marks the data directory as in use. A simulation needs neither. */
  readonly hasUpkeep?: boolean;
};

const CATCH_UP_RETRY_US = 200_000;
/**
 * Bytes by which a gRPC message may exceed the request limit. As in etcd, a slightly oversized request then gets the
 * store's error instead of gRPC's.
 */
const OVERHEAD_BYTES = 524_288;
/** Maximum number of concurrent gRPC streams on one connection. */
const STREAMS_MAX = 1_024;
/** Number of election timeouts without a leader after which streams that require one are closed, as in etcd. */
const LEADERLESS_ELECTIONS_MAX = 3;
/**
 * Maximum time that a graceful stop waits for calls in progress. A limit is needed because locks and campaigns may wait
 * forever.
 */
const DRAIN_US_MAX = 2_000_000;
const DRAIN_STEP_US = 20_000;

/**
 * Starts a member, and resolves once its program is running. If it rejects with StartError, nothing on disk has
 * changed.
 */
export async function serveEtcd(
  grpc: typeof Grpc,
  config: EtcdConfig,
  { hasUpkeep = false, ...overrides }: Overrides = {},
): Promise<RunningProgram> {
  const { member, directory, peerAddress, backupFile } = config;
  const options = backupFile === null ? member : { ...member, readImage: openBackupFile(backupFile) };
  const listeners = new Listeners(config);
  try {
    await listeners.bind();
    const program = (host: Host): Promise<void> =>
      run(host, options, { grpc, config, listeners }, hasUpkeep ? () => running : null);
    const running: Promise<RunningProgram> = runProgram(program, {
      directory,
      name: member.name,
      format: DATA_FORMAT,
      address: peerAddress,
      ports: { tcp: [member.peerPort] },
      resolve: (name) => name,
      // An empty disk may always start: the cluster rejects a member that has lost its data, and never gives an id to
      // two disks.
      isClusterFirst: true,
      verify: (disk) => verify(disk, config),
      onLog: (record) => void (config.logLevels.includes(record.level) && process.stderr.write(logLine(record))),
      hasFreeBytes: hasUpkeep,
      ...overrides,
    });
    return await running;
  } catch (error) {
    listeners.close();
    throw error;
  }
}

async function verify(disk: Disk, { directory, backupFile }: EtcdConfig): Promise<void> {
  try {
    const identity = await verifyDisk(disk);
    if (identity?.hasLog === true && backupFile !== null)
      throw new StartError("options", `--restore-from needs an empty data directory, and ${directory} holds a member.`);
  } catch (error) {
    throw startErrorOf(directory, error);
  }
}

/** Retries a linearizable read until it succeeds. Until then, the member needs a quorum even for serializable reads. */
async function catchUp(host: Host, { server }: RunningMember): Promise<void> {
  for (;;) {
    try {
      return void (await server.handler.handle("kv/range", make("RangeRequest", { key: "\0", count_only: true })));
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      await host.timers.sleep(CATCH_UP_RETRY_US);
    }
  }
}

async function run(
  host: Host,
  options: StartOptions,
  front: Front,
  runningProgram: (() => Promise<RunningProgram>) | null,
): Promise<void> {
  try {
    const member = await startMember(host, options);
    if (runningProgram !== null)
      startHousekeeping(await runningProgram(), front.config.directory, problemsOf(host, member, front.config));
    const health = new HealthService();
    serveClients(host, member, front, health);
    const { retention } = front.config;
    if (retention !== null) host.spawn("compaction", () => compactRegularly(host, member, retention));
    host.spawn("ready", async () => {
      await member.published;
      await catchUp(host, member);
      health.start();
      host.log("ready to serve client requests", () => ({ id: member.node.id, clientURLs: options.clientURLs }));
    });
    throw await member.dismissed;
  } catch (error) {
    if (!(error instanceof MemberError)) throw error;
    host.exit(error.message);
  }
}

function problemsOf(host: Host, { node, server }: RunningMember, { member }: EtcdConfig): ProblemOf {
  const leaderlessUsMax = LEADERLESS_ELECTIONS_MAX * member.settings.raft.electionTimeoutUsMax;
  let ledUs = host.clock.monotonicUs();
  return () => {
    if (node.leader !== 0) ledUs = host.clock.monotonicUs();
    else if (host.clock.monotonicUs() - ledUs > leaderlessUsMax) return "The member knows no leader.";
    return server.store.alarms.raised.length > 0 ? "An alarm is raised." : diskProblemOf(host);
  };
}

function serveClients(
  host: Host,
  member: RunningMember,
  { grpc, config, listeners }: Front,
  health: HealthService,
): void {
  const { stallMsMax } = config;
  const { settings } = config.member;
  const metrics = new Metrics();
  const disconnect = (peer: string, reason: string): void => {
    if (!listeners.disconnect(peer)) return;
    metrics.clientsCutOff += 1;
    host.log("disconnected a client", () => ({ peer, reason }));
  };
  const server = new grpc.Server({
    "grpc.enable_channelz": 0,
    "grpc.max_receive_message_length": settings.requestBytesMax + OVERHEAD_BYTES,
    "grpc.max_concurrent_streams": STREAMS_MAX,
    "grpc.keepalive_time_ms": stallMsMax,
    "grpc.keepalive_timeout_ms": stallMsMax,
    interceptors: [stallInterceptor(grpc, { stallMsMax, disconnect })],
  });
  const onBug = (error: unknown): void => host.log("a request failed", () => ({ stack: (error as Error).stack }));
  const services = new Services(member, metrics, onBug);
  services.registerAt(server);
  health.registerAt(server);
  const injector = server.createConnectionInjector(grpc.ServerCredentials.createInsecure());
  const pages = pageServer(member, metrics, config, () => diskProblemOf(host) === null);
  listeners.open({ grpc: injector.injectConnection, http: (socket) => pages.emit("connection", socket) });

  host.spawn("leader", async () => {
    const { node } = member;
    for (let known = 0, leaderlessUs = 0; ; ) {
      await host.timers.sleep(settings.tickUs);
      leaderlessUs = node.leader === 0 ? leaderlessUs + settings.tickUs : 0;
      if (leaderlessUs >= LEADERLESS_ELECTIONS_MAX * settings.raft.electionTimeoutUsMin)
        services.endLeaderlessStreams();
      if (node.leader === 0 || node.leader === known) continue;
      known = node.leader;
      host.log("leader elected", () => ({ leader: node.leader, term: node.term, isSelf: node.isLeader }));
    }
  });

  host.onStop(() => {
    host.spawn("stop", async () => {
      health.stop();
      listeners.close();
      injector.drain(DRAIN_US_MAX / 1_000);
      await member.handOver();
      for (let waitedUs = 0; metrics.running > 0 && waitedUs < DRAIN_US_MAX; waitedUs += DRAIN_STEP_US)
        await host.timers.sleep(DRAIN_STEP_US);
      // Give the last responses time to be written.
      await host.timers.sleep(DRAIN_STEP_US);
      host.exit("asked to stop");
    });
    return true;
  });
}
