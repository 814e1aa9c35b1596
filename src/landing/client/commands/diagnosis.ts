/** What a front end needs to test its own settings, and to set up a branch for `self-test --origin`. */
export { initialSettings } from "../setup/initial-settings.ts";
export { identityLine } from "../working-copy/identity.ts";
export { checkRequest, queueNames } from "./doctor.ts";
export { requirementOfClone } from "../checks/read-requirement.ts";
export { isEnabled } from "../checks/requires.ts";
export { unmetRule, WIDEST_PUSH } from "../chain/host-rules.ts";
