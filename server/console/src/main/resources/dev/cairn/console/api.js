// Calls of the member that serves this page, in the JSON of etcd's gateway: 64-bit numbers are strings, and fields
// with default values are absent.

const TOKEN = "cairn.token";
const NEEDS_LOGIN = /^etcdserver: (invalid auth token|user name is empty|revision of auth store is old)/;
const NEEDS_QUORUM = /timed out|no leader|leader changed|deadline exceeded/;

const TIMEOUT_MILLIS = 30_000;

/** These take as long as the store is large. */
const LONG_CALLS = ["cairn/usage", "maintenance/defragment"];
const LONG_TIMEOUT_MILLIS = 3_600_000;

export const hasToken = () => sessionStorage.getItem(TOKEN) !== null;
export const logOut = () => sessionStorage.removeItem(TOKEN);

/**
 * `logIn` asks the user, and resolves when there is a new token. `trouble` is the worst finding of the diagnosis, if
 * that is critical.
 */
export const session = { logIn: null, trouble: undefined };

export async function authenticate(name, password) {
  logOut();
  sessionStorage.setItem(TOKEN, (await exchange("auth/authenticate", { name, password })).token);
}

async function post(path, request, signal) {
  const headers = hasToken() ? { authorization: sessionStorage.getItem(TOKEN) } : {};
  const response = await fetch("api/" + path, { method: "POST", headers, body: JSON.stringify(request), signal });
  if (response.ok) {
    return response;
  }
  const isJson = response.headers.get("content-type")?.includes("json");
  const message = isJson ? (await response.json()).message : await response.text();
  throw new Error(session.trouble && NEEDS_QUORUM.test(message) ? `${session.trouble} (${message})` : message);
}

async function exchange(path, request, signal) {
  const timeout = AbortSignal.timeout(LONG_CALLS.includes(path) ? LONG_TIMEOUT_MILLIS : TIMEOUT_MILLIS);
  try {
    return await (await post(path, request, signal ? AbortSignal.any([signal, timeout]) : timeout)).json();
  } catch (error) {
    // fetch() reports all failures of the network as TypeError.
    const isSilence = error.name === "TimeoutError" || error instanceof TypeError;
    throw isSilence ? new Error("This member does not answer.", { cause: error }) : error;
  }
}

/** Runs `otherwise` if the call fails for its token. */
const unlessRefused = (response, otherwise) =>
  response.catch((error) => (NEEDS_LOGIN.test(error.message) ? otherwise() : Promise.reject(error)));

/** Null if the user has to log in. */
export const identify = (signal) => unlessRefused(exchange("cairn/identity", {}, signal), () => null);

/** A call that was refused for its token has changed nothing, so it is repeated after a login. */
export const call = (path, request = {}, signal) =>
  unlessRefused(exchange(path, request, signal), async () => {
    await session.logIn();
    return exchange(path, request, signal);
  });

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
