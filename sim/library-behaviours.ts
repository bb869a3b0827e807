/**
 * The compatibility switches that `rpc` and `openJournal` read from their host, so that users' stored repros keep the
 * old behaviour. Production programs load this file, so it imports nothing. behaviours.ts describes each switch.
 */

/**
 * The compatibility switches of `rpc` and `openJournal`. A switch is false only in a stored repro from an earlier
 * release.
 */
export type LibraryBehaviours = {
  readonly sealsJournals: boolean;
  readonly guardsJournalCallbacks: boolean;
  readonly awaitsJournalApply: boolean;
  readonly limitsJsonDepth: boolean;
  readonly separatesRpcClients: boolean;
  readonly backsOffRpc: boolean;
};

type Carrier = { readonly [CARRIED]?: LibraryBehaviours; readonly hasFixes07?: boolean };

/**
 * The property under which a host or world stores its behaviours. The symbol is globally registered, because a program
 * may load a second copy of this module.
 */
export const CARRIED: unique symbol = Symbol.for("seedbed.behaviours");

const ALL_ON = allSetTo(true);
const ALL_OFF = allSetTo(false);

/**
 * Returns the compatibility switches attached to a host. If none are attached, as in production, all switches are on.
 */
export function libraryBehavioursOn(host: object): LibraryBehaviours {
  const { [CARRIED]: carried = ALL_ON, hasFixes07 } = host as Carrier;
  // A program written for 0.7.0 may set the public property `hasFixes07` itself, on its own wrapper of a host.
  return hasFixes07 === false && carried.sealsJournals ? ALL_OFF : carried;
}

/** Returns the properties that give a nested host the same compatibility switches as its `parent` host. */
export function behavioursInheritedFrom(parent: object): { readonly hasFixes07?: false } {
  const { [CARRIED]: carried, hasFixes07 } = parent as Carrier;
  return { ...(carried && { [CARRIED]: carried }), ...(hasFixes07 === false && { hasFixes07 }) };
}

function allSetTo(isOn: boolean): LibraryBehaviours {
  return {
    sealsJournals: isOn,
    guardsJournalCallbacks: isOn,
    awaitsJournalApply: isOn,
    limitsJsonDepth: isOn,
    separatesRpcClients: isOn,
    backsOffRpc: isOn,
  };
}
