// Derive each route's argument and result types from the generated schema.
import type { KeyedOptions } from "./options.js";
import type { operations, paths } from "./schema.js";

export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";
export type Operation<M extends Method, P extends keyof paths> = paths[P][Lowercase<M>];
export type PathFor<M extends Method> = {
  [P in keyof paths]: Operation<M, P> extends { responses: unknown } ? P : never;
}[keyof paths];
type Json<T> = T extends { content: { "application/json": infer Body } } ? Body : unknown;
export type Result<O> = O extends { responses: infer R } ? Json<R[keyof R]> : never;
export type Item<O> = Result<O> extends { data: (infer Each)[] } ? Each : never;
export type ListPath = {
  [P in PathFor<"GET">]: "next_cursor" extends keyof Result<Operation<"GET", P>> ? P : never;
}[PathFor<"GET">];
export type RequestOptions<O> = KeyedOptions & {
  path?: O extends { parameters: { path?: infer Path } } ? Path : never;
  query?: O extends { parameters: { query?: infer Query } } ? Query : never;
  body?: O extends { requestBody?: infer Body } ? Json<NonNullable<Body>> : never;
};

/** The two methods of the client on which the named methods are built. */
export interface Requester {
  request<M extends Method, P extends PathFor<M>>(
    method: M,
    route: P,
    options?: RequestOptions<Operation<M, P>>,
  ): Promise<Result<Operation<M, P>>>;
  paginate<P extends ListPath>(
    route: P,
    options?: RequestOptions<Operation<"GET", P>>,
  ): AsyncGenerator<Item<Operation<"GET", P>>>;
}

export type Body<Id extends keyof operations> = NonNullable<RequestOptions<operations[Id]>["body"]>;
export type Query<Id extends keyof operations> = NonNullable<RequestOptions<operations[Id]>["query"]>;
export type Returns<Id extends keyof operations> = Promise<Result<operations[Id]>>;
export type Items<Id extends keyof operations> = AsyncGenerator<Item<operations[Id]>>;
