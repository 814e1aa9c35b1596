/** Which environment a waiter gets, and which parts of it tell one waiter from another. */
type Variables = [name: string, value: string | undefined][];

/** These differ between two calls from one shell, or belong to one job. */
const VOLATILE = ["_", "PWD", "OLDPWD", "SHLVL", "AGENTQ_KEY", "AGENTQ_SLOT", "AGENTQ_SLOT_LOCK"];

/** These only name a terminal, a pane or a login session. */
const TERMINAL = [
  /^(TMUX|TMUX_PANE|STY|ZELLIJ_(PANE_ID|SESSION_NAME))$/,
  /^(WINDOWID|I?TERM_SESSION_ID|WT_SESSION|WEZTERM_PANE|TILIX_ID|TERMINATOR_UUID)$/,
  /^(KITTY_(WINDOW_ID|PID)|ALACRITTY_(WINDOW_ID|LOG|SOCKET)|GNOME_TERMINAL_(SCREEN|SERVICE))$/,
  /^(KONSOLE_DBUS_(SERVICE|SESSION|WINDOW)|SHELL_SESSION_ID|STARSHIP_SESSION_KEY)$/,
  /^(TTY|GPG_TTY|SSH_(TTY|CLIENT|CONNECTION)|XDG_(SESSION_ID|VTNR))$/,
];

export const waiterVariables = (env: NodeJS.ProcessEnv): Variables =>
  Object.entries(env).filter(([name]) => !VOLATILE.includes(name)).sort();

export function identifyingVariables(env: NodeJS.ProcessEnv): Variables {
  // Outside GNU Screen, WINDOW could mean anything.
  const namesTerminal = (name: string): boolean =>
    name === "WINDOW" ? env.STY !== undefined : TERMINAL.some((pattern) => pattern.test(name));
  return waiterVariables(env).filter(([name]) => !namesTerminal(name));
}

/** For a process whose questions nobody would see. */
export const NO_PROMPTS = {
  GIT_TERMINAL_PROMPT: "0",
  GCM_INTERACTIVE: "never",
  SSH_ASKPASS_REQUIRE: "never",
};
