/**
 * The record of old behaviour. A correction that changes a run must stay off in the repros of earlier releases, so a
 * repro stores settings that say which corrections it has. This file lists those settings. Other code asks the record
 * for one behaviour by its name.
 *
 * To add a behaviour, list it under the newest setting. Only what a user's scenario or a lesson can reach needs one: a
 * stored repro of a built-in system runs with today's system, scenario and monitors.
 */
import { CARRIED } from "./library-behaviours.ts";

/**
 * Each setting, oldest first, with the release that introduced it and the behaviours that it switches on. Every
 * scenario has the common ones. The others exist only in the scenarios that declare them with `settingFor`.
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
      // The simulator.
      copiesBuffers: "Datagrams, streams and files copy their data at the call.",
      checksArguments: "Sockets and files refuse the arguments that the production host refuses.",
      catchesSpawnErrors: "A task of `spawn` that throws at once crashes the host, and one without a promise works.",
      hasCoarseClocks: "In some runs, the wall clock has whole milliseconds.",
      closesAsInProduction: "A connection of a `Host` program ends as one of the production host does.",
      variesPorts: "In some runs, port 0 reuses a port.",
      avoidsSelfConnections: "A connection to its own host never gets the remote port as its local one.",
      // Runs and scripts.
      shortensThinkTime: "A client's think time cannot use up a deadline of the system.",
      keepsDownOnlyCrashable: "Healing keeps a node down only if the scenario lets it crash.",
      replacesDownClients: "A client whose host stays down hands its operations to another.",
      keepsPartContexts: "Each part of a composition has one context for the whole run.",
      scriptsGetExports: "In a script, the exports of a guest or participant are its handle.",
      scriptsMayRace: "A step of a script may lose a `Promise.race`, and may be awaited through a chain.",
      // The libraries for users' programs, which read these through library-behaviours.ts.
      sealsJournals: "`openJournal` writes the format that distinguishes damage from a crash.",
      guardsJournalCallbacks: "`openJournal` checks what `apply` and `snapshot` return.",
      limitsJsonDepth: "`rpc` and journals refuse values with more than 1,000 levels of nesting.",
      separatesRpcClients: "`rpc` distinguishes the successive owners of a port.",
      backsOffRpc: "The pauses between the retries of an `rpc` call grow.",
      // Workloads.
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
      // Models, states and journals.
      convertsStrictly: "Results and states show their errors and buffers, and only a null state means removed.",
      checksModelsStrictly: "A model's sets have no order, and its echoes, predicates and lost keys are checked.",
      copiesGenerators: "A copy of fast-check's generator draws the same numbers as its original.",
      ignoresForeignState: "A `state` that is evidently not meant for Seedbed is not compared.",
      awaitsJournalApply: "The `apply` of `openJournal` may return a promise.",
      // Guests.
      servesBackEnds: "Guests can compress, make key pairs, sign and replace members, and get one type of refusal.",
      // Runs.
      separatesParts: "Each part of a composition has its own actions and `state`, and its clients share its `agree`.",
      groupsStatesByProgram: "The `state` of a server is compared only with those of the same program.",
      excusesDamagedMembers: "A damaged node that refuses to start need not serve as a client, or report its state.",
      hastensImmediates:
        "Time passes in a `Host` program's chain of immediates, and ever faster in a guest's long one.",
      // Monitors.
      separatesDesignRules: "A run goes on after a design rule is broken.",
      // Workloads.
      accountsForCalls: "With an edition, a call that throws or never returns fails a run without faults.",
      repeatsWrites: "Each kind of write must get a response once more after the final reads.",
    },
  },
  hasFixes09: {
    release: "0.9.0",
    isCommon: true,
    behaviours: {
      // Guests.
      containsCrypto: "More of node:crypto is seeded, and its jobs report results and errors in an event.",
      hidesEventTimes: "A printed `Event` shows the time of its host.",
      skipsLoaderHooks: "A guest goes on after `module.register`, without the hooks.",
      linksAsCompiled: "TypeScript that mixes `export` with CommonJS has the live exports that `tsc` gives it.",
      findsFormOwners: "A flow takes a form's hidden inputs by the rules of HTML.",
      // Runs.
      countsAllTraffic: "Costs include requests over TLS, and the writes of each connection that is not decoded.",
      sharesEvents: "With an edition, the chance of each class of runs follows from its share of the events.",
      delaysRetries: 'The condition "late-messages" delays a datagram together with its retries.',
      // Monitors.
      warnsOfDesign: "A departure from a design rule is a warning, unless the input asks for the rules.",
      // Workloads.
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
      // Draws.
      drawsByName: "A scenario with `drawsIndependently` mixes its name into the draws of its input.",
      // Guests.
      followsThreadPool: "Started file calls take effect at an exit, and the pool's size is read when Node reads it.",
      // Workloads.
      classifiesByFacts: "A call's own timer shows a timeout, and a server's last reply shows a conflict.",
      triesOtherWrites: "After healing, an expected error leads to the other writes, and to reruns without faults.",
      refusesCallsAfterExit: "A participant gets no call in the tick in which its process has exited.",
      hasEdition010: 'The edition "0.10" has its own checks and draws. Otherwise it runs as "0.9" does.',
    },
  },
} as const;

type Corrections = typeof CORRECTIONS;
type SettingName = keyof Corrections;
type Release = Corrections[SettingName]["release"];

export type Behaviour = { [Name in SettingName]: keyof Corrections[Name]["behaviours"] }[SettingName];

/** A field is false only in a stored repro of an earlier release, or where the scenario lacks its setting. */
export type Behaviours = { readonly [Name in Behaviour]: boolean };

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

/** The settings that every scenario has. */
export const COMMON_CORRECTIONS: Declarations = declare(NAMES.filter((name) => CORRECTIONS[name].isCommon));

/** The setting of this release. A baseline records it. */
export const NEWEST_CORRECTION: string = NAMES.at(-1)!;

/** The settings that a release did not have, given its newest one. Baselines of 0.8.0 record none. */
export function correctionsAfter(newest: string = "hasFixes08"): string[] {
  const index = NAMES.indexOf(newest as SettingName);
  return index < 0 ? [] : NAMES.slice(index + 1);
}

/** The newest setting that a release introduced. A stored input or baseline that lacks it is older than that release. */
export function settingOfRelease(release: Release): string {
  return NAMES.findLast((name) => CORRECTIONS[name].release === release)!; // the type has only listed releases
}

/** The behaviours of a run with these settings. */
export function behavioursOf(settings: { readonly [name: string]: unknown }): Behaviours {
  return derive((name) => settings[name] === true);
}

/** Declares the setting of a behaviour that only some scenarios have. */
export function settingFor(behaviour: Behaviour): Declarations {
  return declare(NAMES.filter((name) => behaviour in CORRECTIONS[name].behaviours));
}

/** For the `requires` of a feature that a seed may draw only with this behaviour. */
export function requiring(behaviour: Behaviour): { readonly [name: string]: readonly boolean[] } {
  return Object.fromEntries(Object.keys(settingFor(behaviour)).map((name) => [name, [true]]));
}

/** Whether a setting is one of this file's. `isStrict` counts only if it is known to be declared as they are. */
export function isCorrectionName(name: string, isDeclaredAlike: boolean): boolean {
  // A user's own setting may well have this name.
  return Object.hasOwn(CORRECTIONS, name) && (isDeclaredAlike || name !== "isStrict");
}

/** By the values of the settings. Some callers ask for each operation. */
const derived = new Map<number, Behaviours>();
const NEWEST = derive(() => true);
const BEFORE_07 = derive((name) => NAMES.indexOf(name) < NAMES.indexOf("hasFixes07"));

/**
 * The properties with which a world, a host or a host's globals carry the record. They include the deprecated one,
 * whose value every behaviour of its setting has.
 */
export function carrying(behaviours: Behaviours): { readonly hasFixes07?: false } {
  return { ...{ [CARRIED]: behaviours }, ...(!behaviours.copiesBuffers && { hasFixes07: false }) };
}

/** The record of a world, a host or a host's globals. Outside of a run, as in production, every behaviour is on. */
export function behavioursOn(carrier: object): Behaviours {
  const { [CARRIED]: carried = NEWEST, hasFixes07 } = carrier as { [CARRIED]?: Behaviours; hasFixes07?: boolean };
  // A program of 0.7.0 may set the released property itself, on a world or on its own wrapper of a host.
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
