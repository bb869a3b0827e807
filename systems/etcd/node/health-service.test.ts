import type * as Grpc from "@grpc/grpc-js";
import { expect, test } from "vitest";
import { HealthService } from "./health-service.ts";
import { HEALTH_CHECK_PATH } from "./paths.ts";

test.each([
  ["start", "stop"],
  ["stop", "start"],
] as const)("a check is NOT_SERVING after %s and %s", (first, second) => {
  type Check = (call: object, respond: (error: null, bytes: Buffer) => void) => void;
  const handlers = new Map<string, Check>();
  const health = new HealthService();
  health.registerAt({ register: handlers.set.bind(handlers) } as unknown as Grpc.Server);
  health[first]();
  health[second]();
  let response = "";
  handlers.get(HEALTH_CHECK_PATH)!({ request: { key: "" } }, (_, bytes) => {
    response = bytes.toString("hex");
  });
  expect(response).toBe("0802");
});
