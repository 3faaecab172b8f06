export { verify } from "./verify.js";
export * from "./web.js";
