/**
 * Checks names and arities throughout a specification. Model checking compiles only what it needs, so it would miss
 * errors in unused definitions. This covers every definition of the user's modules that the root module can see, except
 * the insides of temporal formulas.
 */
import { TlaError } from "../errors.ts";
import { codeOf } from "../eval/calls.ts";
import { createModel, type ModelSource } from "../eval/model.ts";
import { builtinModules } from "../modules/builtin.ts";

/** Throws TlaError (syntax, resolve, config) at the first name that is undefined or has too many arguments. */
export function checkNames(source: ModelSource): void {
  const model = createModel(source);
  for (const entity of model.scope.names.values()) {
    if (entity.kind !== "definition" || entity.up !== undefined || builtinModules.has(entity.module)) continue;
    try {
      codeOf(model.compiler, entity);
    } catch (error) {
      // Ignore evaluation errors: an expression such as 1 + "a" is an error only if it is evaluated.
      if (!(error instanceof TlaError) || error.kind !== "evaluation") throw error;
    }
  }
}
