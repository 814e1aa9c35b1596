/**
 * The instructions that each release wrote, as the `fingerprint` of each of their `paragraphsOf`. Add a release here
 * before you change its texts, unless they are those of the release before it, as in 0.9.
 */
import type { HostKind } from "../../hosts/host.ts";
import type { Instructions } from "../instructions.ts";

/** How work lands: by a plain submit, or as an approved pull request on a host. */
export type Route = "direct" | HostKind;

/** The paragraph that `init --workflow` adds to the section. */
export const RELEASED_LABEL = "e5a1fca9";

export const RELEASED: readonly (Instructions & { version: string; route: Route })[] = [
  {
    version: "0.8",
    route: "direct",
    section: "63b5ff35 3c0c4f19 4e80250a 78a990b9 361d0d9b 3a2019da e74e42ad 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 6a04d513 a2536b66 a285cf46 a5c735f5 ccf49cdf 380fd3eb 3f102a91 fd8dab4c d4d5e656 7877ed5c a3d95c5b 417620d4 59ce212e",
  },
  {
    version: "0.7",
    route: "direct",
    section: "63b5ff35 3c0c4f19 4e80250a 78a990b9 bf41db77 1b708971 2e203fac 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 6a04d513 a2536b66 a285cf46 a5c735f5 ccf49cdf 380fd3eb 3f102a91 fd8dab4c d4d5e656 7877ed5c a3d95c5b 417620d4 59ce212e",
  },
  {
    version: "0.7",
    route: "github",
    section: "63b5ff35 3c0c4f19 babc579d 3f473c43 beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 2389b3b9 5d5ef9c0 3f473c43 4b92f81f 76960a3f a285cf46 16c657b4 ccf49cdf 380fd3eb 3f102a91 fd8dab4c d4d5e656 7877ed5c a3d95c5b 417620d4 59ce212e",
  },
  {
    version: "0.7",
    route: "gitlab",
    section: "63b5ff35 3c0c4f19 babc579d 890a3861 beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 2389b3b9 5d5ef9c0 890a3861 4b92f81f 76960a3f a285cf46 16c657b4 ccf49cdf 380fd3eb 3f102a91 fd8dab4c d4d5e656 7877ed5c a3d95c5b 417620d4 59ce212e",
  },
  {
    version: "0.7",
    route: "gitea",
    section: "63b5ff35 3c0c4f19 babc579d 59083a5e beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 2389b3b9 5d5ef9c0 59083a5e 4b92f81f 76960a3f a285cf46 16c657b4 ccf49cdf 380fd3eb 3f102a91 fd8dab4c d4d5e656 7877ed5c a3d95c5b 417620d4 59ce212e",
  },
  {
    version: "0.6",
    route: "direct",
    section: "63b5ff35 3c0c4f19 4e80250a 78a990b9 bf41db77 00057a1a 2e203fac 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 6a04d513 a2536b66 a285cf46 a5c735f5 ccf49cdf 380fd3eb a3cac3a6 417620d4 59ce212e",
  },
  {
    version: "0.6",
    route: "github",
    section: "63b5ff35 3c0c4f19 babc579d 3f473c43 beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 2389b3b9 5d5ef9c0 3f473c43 4b92f81f 76960a3f a285cf46 16c657b4 ccf49cdf 380fd3eb a3cac3a6 417620d4 59ce212e",
  },
  {
    version: "0.6",
    route: "gitlab",
    section: "63b5ff35 3c0c4f19 babc579d 890a3861 beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 2389b3b9 5d5ef9c0 890a3861 4b92f81f 76960a3f a285cf46 16c657b4 ccf49cdf 380fd3eb a3cac3a6 417620d4 59ce212e",
  },
  {
    version: "0.6",
    route: "gitea",
    section: "63b5ff35 3c0c4f19 babc579d 59083a5e beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb 2389b3b9 5d5ef9c0 59083a5e 4b92f81f 76960a3f a285cf46 16c657b4 ccf49cdf 380fd3eb a3cac3a6 417620d4 59ce212e",
  },
  {
    version: "0.5",
    route: "direct",
    section: "63b5ff35 3c0c4f19 970eb50c 3d1d8cf9 10a1b6d8 42adb6e8 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb fe53b15b 6ee80f1e d495cbdb a285cf46 514a4f0b 380fd3eb d2bf02c5 417620d4 59ce212e",
  },
  {
    version: "0.5",
    route: "github",
    section: "63b5ff35 3c0c4f19 babc579d 3f473c43 beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb a9b8cab4 5d5ef9c0 3f473c43 0710e593 6ee80f1e d495cbdb a285cf46 514a4f0b 380fd3eb d2bf02c5 417620d4 59ce212e",
  },
  {
    version: "0.5",
    route: "gitlab",
    section: "63b5ff35 3c0c4f19 babc579d 890a3861 beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb a9b8cab4 5d5ef9c0 890a3861 0710e593 6ee80f1e d495cbdb a285cf46 514a4f0b 380fd3eb d2bf02c5 417620d4 59ce212e",
  },
  {
    version: "0.5",
    route: "gitea",
    section: "63b5ff35 3c0c4f19 babc579d 59083a5e beb598c6 4e711e25 e769b4a1 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb a9b8cab4 5d5ef9c0 59083a5e 0710e593 6ee80f1e d495cbdb a285cf46 514a4f0b 380fd3eb d2bf02c5 417620d4 59ce212e",
  },
  {
    version: "0.4",
    route: "direct",
    section: "63b5ff35 3c0c4f19 970eb50c 3d1d8cf9 10a1b6d8 42adb6e8 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb fe53b15b 573673a3 d495cbdb a285cf46 ef439065 380fd3eb 5a5b51d6 417620d4 59ce212e",
  },
  {
    version: "0.4",
    route: "github",
    section: "63b5ff35 3c0c4f19 babc579d 3f473c43 beb598c6 4e711e25 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb a9b8cab4 5d5ef9c0 3f473c43 0710e593 573673a3 d495cbdb a285cf46 ef439065 380fd3eb 5a5b51d6 417620d4 59ce212e",
  },
  {
    version: "0.4",
    route: "gitlab",
    section: "63b5ff35 3c0c4f19 babc579d 890a3861 beb598c6 4e711e25 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb a9b8cab4 5d5ef9c0 890a3861 0710e593 573673a3 d495cbdb a285cf46 ef439065 380fd3eb 5a5b51d6 417620d4 59ce212e",
  },
  {
    version: "0.4",
    route: "gitea",
    section: "63b5ff35 3c0c4f19 babc579d 59083a5e beb598c6 4e711e25 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb a9b8cab4 5d5ef9c0 59083a5e 0710e593 573673a3 d495cbdb a285cf46 ef439065 380fd3eb 5a5b51d6 417620d4 59ce212e",
  },
  {
    version: "0.3",
    route: "direct",
    section: "63b5ff35 3c0c4f19 970eb50c 3d1d8cf9 4fd34a19 42adb6e8 30fb236c",
    skill:
      "b6455645 1e144d3a 97ddbc25 dab6dbeb fe53b15b 573673a3 d495cbdb a285cf46 516b2775 380fd3eb 5a5b51d6 417620d4 59ce212e",
  },
  {
    version: "0.2",
    route: "direct",
    section: "63b5ff35 3c0c4f19 970eb50c 3d1d8cf9 ab81d095 57aa9895",
    skill:
      "3c34c35b 1e144d3a 97ddbc25 dab6dbeb 53bab200 573673a3 d495cbdb a285cf46 934f7da2 59ce212e",
  },
];
