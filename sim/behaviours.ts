/**
 * Lists the behaviours that differ between releases. A fix that changes runs must stay off when a repro from an earlier
 * release is replayed, so each repro stores settings that say which fixes it has. This file maps those settings to
 * named behaviours, which other code tests individually.
 *
 * To add a behaviour, list it under the newest setting. Only changes that can affect a user's scenario or a lesson need
 * one. A stored repro of a built-in system runs with the current system, scenario and monitors.
 */
import { CARRIED } from "./library-behaviours.ts";

/**
 * The compatibility settings, oldest first, each with the release that introduced it and the behaviours that it
 * enables. Every scenario has the settings marked `isCommon`. The others exist only in scenarios that declare them with
 * `settingFor`.
 */
const CORRECTIONS = {
  acceptsInOrder: {
    release: "0.4.0",
    isCommon: false,
    behaviours: { acceptsInOrder: "A server accepts waiting connections oldest first." },
  },
  isStrict: {
    release: "0.4.0",
    isCommon: false,
    behaviours: { followsMaelstrom: "Messages, restarts and final polls follow Maelstrom's rules." },
  },
  findsStuck: {
    release: "0.5.0",
    isCommon: true,
    behaviours: { findsStuck: "A run finds programs that cannot restart, and loops that never wait." },
  },
  followsLinux: {
    release: "0.5.0",
    isCommon: true,
    behaviours: { followsLinux: "The disks and sockets of guests promise no more than Linux does." },
  },
  checksLateAnswers: {
    release: "0.5.0",
    isCommon: false,
    behaviours: { checksLateAnswers: "A reply after `timeoutUs`, or a grant after its loss, is checked." },
  },
  spreadsStalls: {
    release: "0.6.0",
    isCommon: true,
    behaviours: { spreadsStalls: "Goroutines can start late, and stall in every Go module." },
  },
  followsRedis: {
    release: "0.6.0",
    isCommon: true,
    behaviours: { followsRedis: "The Redis emulator pages its scans, and orders sets by the seed." },
  },
  backsOffRetries: {
    release: "0.6.0",
    isCommon: true,
    behaviours: { backsOffRetries: "After healing, the pauses between a client's retries grow." },
  },
  checksCodecs: {
    release: "0.6.0",
    isCommon: true,
    behaviours: { checksCodecs: "A sample of the datagrams must survive encoding and decoding." },
  },
  hasFixes07: {
    release: "0.7.0",
    isCommon: true,
    behaviours: {
      // Behaviours of the simulator.
      copiesBuffers: "Datagrams, streams and files copy their data at the call.",
      checksArguments: "Sockets and files refuse the arguments that the production host refuses.",
      catchesSpawnErrors: "A task of `spawn` that throws at once crashes the host, and one without a promise works.",
      hasCoarseClocks: "In some runs, the wall clock has whole milliseconds.",
      closesAsInProduction: "A connection of a `Host` program ends as one of the production host does.",
      variesPorts: "In some runs, port 0 reuses a port.",
      avoidsSelfConnections: "A connection to its own host never gets the remote port as its local one.",
      // Behaviours of runs and scripts.
      shortensThinkTime: "A client's think time cannot use up a deadline of the system.",
      keepsDownOnlyCrashable: "Healing keeps a node down only if the scenario lets it crash.",
      replacesDownClients: "A client whose host stays down hands its operations to another.",
      keepsPartContexts: "Each part of a composition has one context for the whole run.",
      scriptsGetExports: "In a script, the exports of a guest or participant are its handle.",
      scriptsMayRace: "A step of a script may lose a `Promise.race`, and may be awaited through a chain.",
      // Behaviours of the libraries for users' programs, which read them through library-behaviours.ts.
      sealsJournals: "`openJournal` writes the format that distinguishes damage from a crash.",
      guardsJournalCallbacks: "`openJournal` checks what `apply` and `snapshot` return.",
      limitsJsonDepth: "`rpc` and journals refuse values with more than 1,000 levels of nesting.",
      separatesRpcClients: "`rpc` distinguishes the successive owners of a port.",
      backsOffRpc: "The pauses between the retries of an `rpc` call grow.",
      // Behaviours of workloads.
      injectsNamedDamage: "Disk damage that a workload names is injected, and a damaged host may refuse to start.",
      movesRefusedWork: "Work that a participant refuses moves on to another.",
      countsAttemptsPerRun: "The attempts of an operation are counted over all boots of its participant.",
      reportsGoRefusals: "A wrapped `ErrRefused` of a Go participant keeps its text.",
      obeysReplicaEdits: "In `replicas`, a scripted edit always adds, and `remove` only removes.",
      comparesStates: "The results of `state` are compared between replicas.",
      variesBulkTime: "A single bulk can come late in the run.",
    },
  },
  hasFixes08: {
    release: "0.8.0",
    isCommon: true,
    behaviours: {
      // Behaviours of models, state comparisons and journals.
      convertsStrictly: "Results and states show their errors and buffers, and only a null state means removed.",
      checksModelsStrictly: "A model's sets have no order, and its echoes, predicates and lost keys are checked.",
      copiesGenerators: "A copy of fast-check's generator draws the same numbers as its original.",
      ignoresForeignState: "A `state` that is evidently not meant for Seedbed is not compared.",
      awaitsJournalApply: "The `apply` of `openJournal` may return a promise.",
      // Behaviours of guests (unmodified Node programs).
      servesBackEnds: "Guests can compress, make key pairs, sign and replace members, and get one type of refusal.",
      // Behaviours of runs.
      separatesParts: "Each part of a composition has its own actions and `state`, and its clients share its `agree`.",
      groupsStatesByProgram: "The `state` of a server is compared only with those of the same program.",
      excusesDamagedMembers: "A damaged node that refuses to start need not serve as a client, or report its state.",
      hastensImmediates:
        "Time passes in a `Host` program's chain of immediates, and ever faster in a guest's long one.",
      // Behaviours of monitors.
      separatesDesignRules: "A run goes on after a design rule is broken.",
      // Behaviours of workloads.
      accountsForCalls: "With an edition, a call that throws or never returns fails a run without faults.",
      repeatsWrites: "Each kind of write must get a response once more after the final reads.",
    },
  },
  hasFixes09: {
    release: "0.9.0",
    isCommon: true,
    behaviours: {
      // Behaviours of guests (unmodified Node programs).
      containsCrypto: "More of node:crypto is seeded, and its jobs report results and errors in an event.",
      hidesEventTimes: "A printed `Event` shows the time of its host.",
      skipsLoaderHooks: "A guest goes on after `module.register`, without the hooks.",
      linksAsCompiled: "TypeScript that mixes `export` with CommonJS has the live exports that `tsc` gives it.",
      findsFormOwners: "A flow takes a form's hidden inputs by the rules of HTML.",
      // Behaviours of runs.
      countsAllTraffic: "Costs include requests over TLS, and the writes of each connection that is not decoded.",
      sharesEvents: "With an edition, the chance of each class of runs follows from its share of the events.",
      delaysRetries: 'The condition "late-messages" delays a datagram together with its retries.',
      // Behaviours of monitors.
      warnsOfDesign: "A departure from a design rule is a warning, unless the input asks for the rules.",
      // Behaviours of workloads.
      checksBeforeLastWrites: "The checks of a history do not see the effects of the writes after the final reads.",
      confirmsHastenedRuns: "A run that hastened a chain of immediates and did not hold is repeated at an even pace.",
      ignoresForwardedState: "Without an edition, a `state(...args)` that yields nothing on any host is not compared.",
      excusesByFacts: "A prompt error is a response, each function has its own start, and `mayWait` covers all phases.",
      countsEarlyErrors: "With an edition, an error before the first fault fails a run.",
      killsDuringJobs: "Some runs of `queue` kill workers in the middle of a job.",
      reservesCacheReads: "A small run of a cache has reads with which to reach its floor after a long outage.",
      shortensOvertime: "The overtime ends early if a participant's start keeps throwing.",
      hasEdition09: 'The edition "0.9" has its own checks and draws. Otherwise it runs as "0.8" does.',
    },
  },
  hasFixes010: {
    release: "0.10.0",
    isCommon: true,
    behaviours: {
      // Behaviours of the random draws of a run's input.
      drawsByName: "A scenario with `drawsIndependently` mixes its name into the draws of its input.",
      // Behaviours of guests (unmodified Node programs).
      followsThreadPool: "Started file calls take effect at an exit, and the pool's size is read when Node reads it.",
      // Behaviours of workloads.
      classifiesByFacts: "A call's own timer shows a timeout, and a server's last reply shows a conflict.",
      triesOtherWrites: "After healing, an expected error leads to the other writes, and to reruns without faults.",
      refusesCallsAfterExit: "A participant gets no call in the tick in which its process has exited.",
      hasEdition010: 'The edition "0.10" has its own checks and draws. Otherwise it runs as "0.9" does.',
    },
  },
  hasFixes011: {
    release: "0.11.0",
    isCommon: true,
    behaviours: {
      // Behaviours of servers.
      correctsStores: "Stores and SMTP have the WAIT, time zones, deadlocks, logins and errors of real servers.",
      correctsBrokers: "RabbitMQ, S3 and SQS reject the calls that the real ones reject, and obey more options.",
      // Behaviours of workloads.
      crashesJointly: "Some runs of a durable `replicas` crash the servers and all participants together.",
      namesWayToChildren: "The refusal of a guest's child, thread or Unix socket says how a test can allow it.",
      hasEdition011: 'The edition "0.11" has its own checks and draws. Otherwise it runs as "0.10" does.',
    },
  },
} as const;

type Corrections = typeof CORRECTIONS;
type SettingName = keyof Corrections;
type Release = Corrections[SettingName]["release"];

export type Behaviour = { [Name in SettingName]: keyof Corrections[Name]["behaviours"] }[SettingName];

/**
 * Says which release-dependent behaviours are on in a run. A behaviour is off only in a stored repro from an earlier
 * release, or if the scenario does not declare its setting.
 */
export type Behaviours = { readonly [Name in Behaviour]: boolean } & {
  /**
   * True if the scenario sets `hasStrictServers` and the run has the setting `hasEdition011`. This field is set only in
   * the behaviours of a `World` and of its hosts.
   */
  readonly hasStrictServers?: true;
};

/** The declarations of settings that are true in every new run, and false in a stored repro that lacks them. */
type Declarations = {
  readonly [name: string]: {
    readonly kind: "boolean";
    readonly truePerMillion: number;
    readonly inOlderRepros: false;
    readonly about: string;
  };
};

const NAMES = Object.keys(CORRECTIONS) as readonly SettingName[];

/** The declarations of the compatibility settings that every scenario has. */
export const COMMON_CORRECTIONS: Declarations = declare(NAMES.filter((name) => CORRECTIONS[name].isCommon));

/** The name of the newest compatibility setting. Baselines record it, to show which fixes their runs had. */
export const NEWEST_CORRECTION: string = NAMES.at(-1)!;

/**
 * Returns the compatibility settings that were introduced after the setting `newest`. The default is for baselines from
 * 0.8.0, which do not record their newest setting.
 */
export function correctionsAfter(newest: string = "hasFixes08"): string[] {
  const index = NAMES.indexOf(newest as SettingName);
  return index < 0 ? [] : NAMES.slice(index + 1);
}

/**
 * Returns the newest compatibility setting that a release introduced. A stored input or baseline without that setting
 * predates the release.
 */
export function settingOfRelease(release: Release): string {
  return NAMES.findLast((name) => CORRECTIONS[name].release === release)!; // `Release` is always listed.
}

/** Returns which release-dependent behaviours are on in a run with these settings. */
export function behavioursOf(settings: { readonly [name: string]: unknown }): Behaviours {
  return derive((name) => settings[name] === true);
}

/**
 * Returns the declaration of the compatibility setting that enables this behaviour. Use it for settings that only some
 * scenarios have.
 */
export function settingFor(behaviour: Behaviour): Declarations {
  return declare(NAMES.filter((name) => behaviour in CORRECTIONS[name].behaviours));
}

/** Returns the `requires` clause for a scenario's feature that may be enabled only in runs that have this behaviour. */
export function requiring(behaviour: Behaviour): { readonly [name: string]: readonly boolean[] } {
  return Object.fromEntries(Object.keys(settingFor(behaviour)).map((name) => [name, [true]]));
}

/**
 * True if `name` is one of the compatibility settings. `isStrict` counts only if `isDeclaredAlike`, which says that the
 * scenario declares it in the form of a compatibility setting.
 */
export function isCorrectionName(name: string, isDeclaredAlike: boolean): boolean {
  // `isStrict` needs the extra condition, because a user's own setting may have that name.
  return Object.hasOwn(CORRECTIONS, name) && (isDeclaredAlike || name !== "isStrict");
}

/**
 * Cache of `Behaviours` objects, keyed by the settings' values as a bit mask. Some callers look one up for every
 * operation.
 */
const derived = new Map<number, Behaviours>();
const NEWEST = derive(() => true);
const BEFORE_07 = derive((name) => NAMES.indexOf(name) < NAMES.indexOf("hasFixes07"));

/**
 * Returns the properties that attach a `Behaviours` object to a world, a host or a host's globals. They include the
 * deprecated property `hasFixes07`, which is set to false if the behaviours of that setting are off.
 */
export function carrying(behaviours: Behaviours): { readonly hasFixes07?: false } {
  return { ...{ [CARRIED]: behaviours }, ...(!behaviours.copiesBuffers && { hasFixes07: false }) };
}

/**
 * Returns the `Behaviours` attached to a world, a host or a host's globals. If none are attached, as in production,
 * every behaviour is on.
 */
export function behavioursOn(carrier: object): Behaviours {
  const { [CARRIED]: carried = NEWEST, hasFixes07 } = carrier as { [CARRIED]?: Behaviours; hasFixes07?: boolean };
  // A program written for 0.7.0 may set the public property `hasFixes07` itself, on a world or on its own wrapper of a
  // host.
  return hasFixes07 === false && carried.copiesBuffers ? BEFORE_07 : carried;
}

function derive(isOn: (name: SettingName) => boolean): Behaviours {
  const bits = NAMES.reduce((sum, name) => 2 * sum + Number(isOn(name)), 0);
  if (!derived.has(bits)) {
    const fields = NAMES.flatMap((name) => Object.keys(CORRECTIONS[name].behaviours).map((key) => [key, isOn(name)]));
    derived.set(bits, Object.freeze(Object.fromEntries(fields)));
  }
  return derived.get(bits)!;
}

function declare(names: readonly SettingName[]): Declarations {
  const entries = names.map((name) => {
    const about = `corrections of ${CORRECTIONS[name].release} that change a run; off in older repros`;
    return [name, { kind: "boolean", truePerMillion: 1_000_000, inOlderRepros: false, about }];
  });
  return Object.fromEntries(entries);
}
