import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    rules: {
      curly: "error",
      eqeqeq: "error",
      "no-shadow": "error",
      "prefer-const": "error",
      // Names such as "name" and "status" are globals of the browser, so a missing declaration would pass.
      "no-restricted-globals": ["error", "name", "status", "event", "length", "top", "parent", "self", "open", "close"],
    },
  },
];
