import { expect, test } from "vitest";
import { PROTOTYPE_NAME, prototypeToFill, withQuickPrototypes } from "./quick-prototypes.ts";

const CODE = `class Client {}
for (const name of ["get", "set"]) {
  Client.prototype[name] = () => name;
}
const text = \`
  Client.prototype[name] = 1;\`;
return [Reflect.ownKeys(Client.prototype), new Client().set(), text];`;

test("a class gets the same methods, and no column or text changes", () => {
  const quick = withQuickPrototypes(CODE);
  expect(quick).toContain(`${PROTOTYPE_NAME}(Client)[name] = ()`);
  expect(quick.length).toBe(CODE.length);
  expect(new Function(PROTOTYPE_NAME, quick)(prototypeToFill)).toEqual(new Function(CODE)());
});
