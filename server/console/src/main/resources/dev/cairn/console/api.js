// Calls of the member that serves this page, in the JSON of etcd's gateway: 64-bit numbers are strings, and fields
// with default values are absent.

import { decode, keyText } from "./bytes.js";

const TOKEN = "cairn.token";
const NEEDS_LOGIN = /^etcdserver: (invalid auth token|user name is empty|revision of auth store is old)/;
const NEEDS_QUORUM = /timed out|no leader|leader changed|deadline exceeded/;

/** The codes of gRPC with which a member says that it has done nothing. */
const REFUSALS = [3, 5, 6, 7, 8, 9, 11, 12, 16];
const PERMISSION_DENIED = 7;

/** As in etcd, the write that fills the store may be applied, and still get this error. */
const NO_SPACE = "etcdserver: mvcc: database space exceeded";

const TIMEOUT_MILLIS = 30_000;

/** These take as long as the store is large. */
const LONG_CALLS = ["cairn/usage", "maintenance/defragment"];
const LONG_TIMEOUT_MILLIS = 3_600_000;

export const hasToken = () => sessionStorage.getItem(TOKEN) !== null;
export const logOut = () => sessionStorage.removeItem(TOKEN);

/**
 * `logIn` asks the user, and resolves to whether there is a new token. `trouble` is the worst finding of the diagnosis,
 * if that is critical.
 */
export const session = { logIn: null, trouble: undefined };

export async function authenticate(name, password) {
  logOut();
  sessionStorage.setItem(TOKEN, (await call("auth/authenticate", { name, password })).token);
}

/** An error has `isRefusal` if the call has certainly had no effect, and `needsLogin` if a login would help. */
async function failureOf(response, request) {
  const type = response.headers.get("content-type") ?? "";
  if (!type.includes("json")) {
    const text = type.includes("html") ? `A proxy has answered with status ${response.status}.` : await response.text();
    return Object.assign(new Error(text.trim()), { isRefusal: response.status < 500 && response.status !== 408 });
  }
  const body = await response.json();
  return errorOf(body.error?.message ? body.error : body, request);
}

function errorOf({ code, message }, request) {
  if (NEEDS_LOGIN.test(message)) {
    return Object.assign(new Error("The login has ended."), { isRefusal: true, needsLogin: true });
  }
  const read = request.prefix ?? request.key ?? request.create_request?.key;
  if (code === PERMISSION_DENIED && read !== undefined) {
    message += `; this needs the right to read ${keyText(decode(read)) || "all keys"}`;
  } else if (code === PERMISSION_DENIED && (request.ID || request.success)) {
    message += "; this needs the right to write all its keys, and all keys of a lease that it names";
  }
  const isFull = message === NO_SPACE;
  const text = session.trouble && NEEDS_QUORUM.test(message) ? `${session.trouble} (${message})` : message;
  return Object.assign(new Error(text), { isRefusal: REFUSALS.includes(code) && !isFull, isFull });
}

async function post(path, request, signal, headers) {
  const response = await fetch("api/" + path, {
    method: "POST",
    headers: { ...headers, ...(hasToken() && { authorization: sessionStorage.getItem(TOKEN) }) },
    body: JSON.stringify(request),
    signal,
  });
  if (!response.ok) {
    throw await failureOf(response, request);
  }
  return response;
}

/** fetch() reports all failures of the network as TypeError. */
const explained = (error) =>
  error.name === "TimeoutError" || error instanceof TypeError
    ? new Error("This member does not answer.", { cause: error })
    : error;

/** The signal, if any, and a time limit. */
export const limited = (signal, millis = TIMEOUT_MILLIS) =>
  AbortSignal.any([signal, AbortSignal.timeout(millis)].filter(Boolean));

export async function call(path, request = {}, signal) {
  try {
    const limit = limited(signal, LONG_CALLS.includes(path) ? LONG_TIMEOUT_MILLIS : TIMEOUT_MILLIS);
    return await (await post(path, request, limit)).json();
  } catch (error) {
    throw explained(error);
  }
}

/** Null if the user has to log in. */
export const identify = (signal) =>
  call("cairn/identity", {}, signal).catch((error) => (error.needsLogin ? null : Promise.reject(error)));

/** The responses of one watch. It fails when the member has no leader, because it would then miss changes in silence. */
export async function* watch(create_request, signal) {
  const request = { create_request };
  const ending = new AbortController();
  try {
    const headers = { "grpc-metadata-hasleader": "true" };
    const { body } = await post("watch", request, AbortSignal.any([signal, ending.signal]), headers);
    const reader = body.pipeThrough(new TextDecoderStream()).getReader();
    let rest = "";
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      const lines = chunk.value.split("\n");
      lines[0] = rest + lines[0];
      rest = lines.pop();
      yield* lines.map((line) => resultOf(JSON.parse(line), request));
    }
    throw new Error("The member has ended the watch.");
  } catch (error) {
    throw explained(error);
  } finally {
    ending.abort();
  }
}

function resultOf({ result, error }, request) {
  if (error) {
    throw errorOf(error, request);
  }
  if (result.compact_revision) {
    throw Object.assign(new Error("The changes have been compacted."), { isCompacted: true });
  }
  if (result.canceled) {
    const message = (result.cancel_reason ?? "The member has ended the watch.").replace(/^rpc error: .* desc = /, "");
    throw errorOf({ code: message.includes("permission denied") ? PERMISSION_DENIED : undefined, message }, request);
  }
  return result;
}

/** The key-value in this member's store, with further fields of the request; undefined if there is none. */
export const get = async (key, fields, signal) =>
  (await call("kv/range", { key: btoa(key), serializable: true, ...fields }, signal)).kvs?.[0];
