import { expect, test } from "vitest";
import { graphqlRoutes } from "./graphql.ts";
import { roleOf } from "./order.ts";

test("each mutation becomes a route with its role and a document", () => {
  const id = { name: "id", type: { kind: "NON_NULL", ofType: { name: "ID" } }, args: [] };
  const mutations = { signUp: [], createPost: [], likePost: [id], deletePost: [id] };
  const fields = Object.entries(mutations).map(([name, args]) => ({ name, args, type: { name: "Post" } }));
  const types = [
    { name: "ID", kind: "SCALAR" },
    { name: "Post", fields: [id] },
    { name: "Mutation", fields },
  ];
  const routes = graphqlRoutes("/g", { mutationType: { name: "Mutation" }, types });
  expect(routes.map(roleOf)).toEqual(["sign-up", "create", "update", "delete"]);
  expect(routes[2].graphql.query).toBe("mutation($id: ID!) { likePost(id: $id) { id } }");
});
