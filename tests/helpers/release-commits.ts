/** The commits of the released versions. This module imports nothing, so that scripts can load it cheaply. */
export const RELEASED_COMMITS = {
  "0.1.0": "cefbad562b81dd9a07f5935325030b6970600198",
  "0.2.0": "78513e750d88d5c1129c1e4d455697d1afcdc14b",
  "0.3.0": "9dc396b4aa8edc1b698dab4d00cb551f16a26525",
  "0.4.0": "03c3b74efe766a70a4fa308c0f1508900fa438ad",
  "0.5.0": "5c02e3f71dddf2fbc84d2a6ac24e09e26bf8cfe1",
  "0.6.0": "ea6c07346adf6048139df00c2b9e1b5f75b639f7",
  "0.7.0": "feb4602301934ef59120c1d40ffed96deac8d5de",
  "0.8.0": "defb6e5c2479b0547d078c535079be4f75f9bd50",
  "0.9.0": "405dcfdd64b97f6b2fe463d464a11df79791d50f",
  "0.10.0": "ae181677b6c452e0228f202f8483ffd1cc05eab9",
  "0.11.0": "4b0fbb640865950f726d351caed806ec99d105d5",
  "0.12.0": "565d6ed56dc22b8e6f6a4674c869108a9d1bc071",
  "0.13.0": "8806f79ddf88d20c47304e1aeeb11e5ed30c5864",
  "0.14.0": "8d2f3b3d271aa9ed69bac86a68e11a91ae281139",
  "0.15.0": "87be869b3047cdf70f4128c80d2f6c260f99e24b",
  "0.16.0": "900d919001090d60a62919e73fdcabc28d720b35",
  "0.17.0": "accb48b0a693e30d6cf0ec527999f7f24aa5490c",
  "0.18.0": "4ae564fa62e1d56f25d6fca2c52617172bc6b403",
  "0.19.0": "c00252f26642f8d602565e2f88a8a80f031bb384",
  "0.20.0": "758bd0fb3a79bd1166ea4e8470427ed625e933da",
};

const version = "0.20.0";

/** The release that tests compare this checkout with. */
export const LAST_RELEASE = { version, commit: RELEASED_COMMITS[version] } as const;
