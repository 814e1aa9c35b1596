export * from "../../../../landing/submission/admit/replaced.ts";
