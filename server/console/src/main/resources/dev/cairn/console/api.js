// Calls of the member that serves this page, in the JSON of etcd's gateway: 64-bit numbers are strings, and fields
// with default values are absent.

const TOKEN = "cairn.token";
const NEEDS_LOGIN = /^etcdserver: (invalid auth token|user name is empty|revision of auth store is old)/;

export const hasToken = () => sessionStorage.getItem(TOKEN) !== null;
export const logOut = () => sessionStorage.removeItem(TOKEN);

/** `logIn` asks the user, and resolves when there is a new token. */
export const session = { logIn: null };

export async function authenticate(name, password) {
  logOut();
  const response = await post("auth/authenticate", { name, password });
  sessionStorage.setItem(TOKEN, (await response.json()).token);
}

async function post(path, request, signal) {
  const headers = hasToken() ? { authorization: sessionStorage.getItem(TOKEN) } : {};
  const response = await fetch("api/" + path, { method: "POST", headers, body: JSON.stringify(request), signal });
  if (response.ok) {
    return response;
  }
  const isJson = response.headers.get("content-type")?.includes("json");
  throw new Error(isJson ? (await response.json()).message : await response.text());
}

/** A call that was refused for its token has changed nothing, so it is repeated after a login. */
export async function call(path, request = {}, signal) {
  const response = await post(path, request, signal).catch(async (error) => {
    if (!NEEDS_LOGIN.test(error.message)) {
      throw error;
    }
    await session.logIn();
    return post(path, request, signal);
  });
  return response.json();
}

export async function* stream(path, request, signal) {
  const reader = (await post(path, request, signal)).body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
    const lines = chunk.value.split("\n");
    lines[0] = rest + lines[0];
    rest = lines.pop();
    for (const line of lines) {
      const { result, error } = JSON.parse(line);
      if (error) {
        throw new Error(error.message);
      }
      yield result;
    }
  }
}

/** The key-value at a revision, or now; undefined if there is none. */
export const get = async (key, revision) =>
  (await call("kv/range", { key: btoa(key), revision, serializable: true })).kvs?.[0];
