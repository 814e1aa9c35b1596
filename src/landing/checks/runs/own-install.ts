/** Recognises a check that installs its own packages. It goes by the command's words, so it only chooses advice. */
const INSTALLS =
  /\b(?:(?:npm|pnpm|yarn|bun|deno) (?:ci|i|install)|(?:pip3?|poetry|bundle) install|uv (?:sync|run))(?![\w-])/;

export const installsByItself = (command: string): boolean => INSTALLS.test(command);

export const KEEP_PACKAGES =
  'To keep the packages between runs, name the install command as "install" in agentq.json.';
