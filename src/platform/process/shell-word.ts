export { shellWord } from "../../advice/shell-word.ts";
