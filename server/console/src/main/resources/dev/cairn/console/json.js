// JSON as text, because parsing would round long numbers and drop repeated names.

const INDENT_LEVELS_MAX = 40;

/** The list that Kubernetes keeps for server-side apply, in indented JSON. It is often longer than the object. */
const MANAGED_FIELDS = /^( +)"managedFields": \[\n[^]*?^\1\],?\n/m;

export function isJson(text) {
  try {
    return JSON.parse(text) instanceof Object;
  } catch {
    return false;
  }
}

/** Splits indented JSON into the lines before, of and after managedFields; null if it has none. */
export function splitAtManagedFields(json) {
  const match = MANAGED_FIELDS.exec(json);
  return match && [json.slice(0, match.index), match[0], json.slice(match.index + match[0].length)];
}

export function indent(json) {
  let depth = 0;
  const newLine = () => "\n" + "  ".repeat(Math.min(depth, INDENT_LEVELS_MAX));
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    switch (token) {
      case "{":
      case "[":
        depth++;
        return token + newLine();
      case "}":
      case "]":
        depth--;
        return newLine() + token;
      case ",":
        return token + newLine();
      case ":":
        return ": ";
      default:
        return token.startsWith('"') ? token : token.replace(/\s/g, "");
    }
  });
}
