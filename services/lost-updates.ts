/** Returns a monitor that checks the row accesses which an application's Postgres servers report for lost updates. */
import { type HistoryEvent, type Operation, pairOperations } from "../checkers/history.ts";
import { wordsOf } from "../checkers/lost-updates/derivation.ts";
import { LostUpdates, NO_LOST_UPDATE } from "../checkers/lost-updates/lost-updates.ts";
import type { AccessRecords } from "../checkers/lost-updates/record.ts";
import { hostAt } from "../runtime/guests/addresses.ts";
import type { Control } from "../sim/control.ts";
import { listenTo } from "../run/monitors.ts";
import type { Watch } from "../run/scenario.ts";
import type { Application } from "./definition.ts";
import { type FlowValue, flowOf } from "./flows/client.ts";
import type { Flow } from "./flows/flow.ts";
import { filled, numberOf } from "./default-client/http-request.ts";
import type { Layout } from "./layout.ts";
import { clientRequests } from "./workload.ts";

export function watchLostUpdates(
  control: Control,
  application: Application,
  layout: Layout,
  flows: readonly Flow[],
): NonNullable<Watch["monitors"]>[number] {
  const check = new LostUpdates();
  listenTo<AccessRecords>(control, {
    "sql.access": (access, moment) => {
      if (access.type === "commit") return check.add(access, moment);
      check.add(
        { ...access, client: access.client.replace(/^[\d.]+/, (address) => hostAt(address) ?? address) },
        moment,
      );
    },
  });
  return {
    name: NO_LOST_UPDATE,
    verdict: ({ history }) => check.verdict(requestWords(history, application, layout, flows)),
  };
}

function requestWords(
  history: readonly HistoryEvent[],
  application: Application,
  layout: Layout,
  flows: readonly Flow[],
): (timeUs: number) => ReadonlySet<string> {
  const templates = application.client === undefined ? clientRequests(application, layout) : {};
  const contentOf = ({ f, input }: Operation): unknown => {
    const { step, n } = (input ?? {}) as FlowValue;
    const ofFlow = flowOf(flows, { value: input })?.steps[step!];
    if (ofFlow !== undefined) return filled([ofFlow.request, ofFlow.body ?? null], n);
    const template = templates[f];
    return template === undefined ? input : filled([template.path, template.body ?? null], numberOf(input));
  };
  const requests = pairOperations(history).map((each) => ({
    ...each,
    words: wordsOf(JSON.stringify(contentOf(each))),
  }));
  return (timeUs) =>
    new Set(
      requests.flatMap(({ callUs, returnUs, isPending, words }) =>
        callUs <= timeUs && (isPending || timeUs <= returnUs) ? words : [],
      ),
    );
}
