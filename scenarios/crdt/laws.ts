/**
 * The check "crdt-laws", which gives the run's type and calls to the library's `checkLaws`. A run replicates in only one
 * way, but operations, deltas and states must all give the same bytes.
 */
import { onObject } from "../../checkers/crdt/keyed.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import type { RunData } from "../../run/scenario.ts";
import { Random } from "../../sim/random.ts";
import { CrdtError, checkLaws, type LawSubject } from "../../systems/crdt/index.ts";
import type { StoreKind } from "../../systems/crdt-store/kind.ts";
import { callOf, isRead } from "./history.ts";

const NAME = "crdt-laws";
/** These limits keep the check at a few per cent of a run's time. */
const SCRIPTS = 2;
const SCRIPT_LENGTH = 80;

export function checkLawsOf({ history }: RunData, kind: StoreKind, appliesAnyOrder: boolean): Verdict {
  const updates = history.filter(({ type, f }) => type === "invoke" && !isRead(f) && f !== "agree").map(callOf);
  const calls = kind.isKeyed ? updates.map(onObject) : updates;
  // A monitor that stopped the run has seen the wrong step itself. A broken law would hide that, and has no steps.
  const isWhole = history.some(({ f }) => f === "final");
  if (calls.length === 0 || !isWhole) return validVerdict(NAME, 0);
  const { type, prepare, show } = kind.serviceOf(() => 1, 0);
  const subject: LawSubject<unknown, unknown> = {
    type,
    view: show,
    needsCausalOrder: !(appliesAnyOrder || type.isDeltaOp),
    propose: (state, actor, draw) => {
      try {
        return prepare(state, actor, calls[draw(calls.length)]!, null)?.op ?? null;
      } catch (error) {
        if (error instanceof CrdtError) return null;
        throw error;
      }
    },
  };
  const random = new Random(JSON.stringify(calls), NAME);
  for (let i = 0; i < SCRIPTS; i++) {
    const script = Array.from({ length: SCRIPT_LENGTH }, () => random.uint32());
    const flaw = flawOf(subject, script);
    if (flaw !== null)
      return invalidVerdict(NAME, SCRIPTS, [`With the calls of this run, ${type.name} breaks a law: ${flaw}`]);
  }
  return validVerdict(NAME, SCRIPTS);
}

/** Counts an error as a flaw, because all operations and states of the check are valid. */
function flawOf(subject: LawSubject<unknown, unknown>, script: readonly number[]): string | null {
  try {
    return checkLaws(subject, script);
  } catch (error) {
    return String(error);
  }
}
