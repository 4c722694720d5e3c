// Decodes the protobuf in which Kubernetes stores its built-in objects. kubernetes.json has the names of the fields;
// server/console/kubernetes-fields makes it. Fields that it lacks are shown by number.

import { toText } from "./bytes.js";

const MAGIC = "k8s\0";

/** Loaded with the first object. */
let types;

const text = (bytes) => toText(bytes) ?? btoa(bytes);
const fraction = (nanos) => (nanos ? "." + String(nanos).padStart(9, "0").slice(0, 6) : "");
const instant = ({ seconds, nanos }) =>
  seconds ? new Date(seconds * 1e3).toISOString().replace(".000", fraction(nanos)) : null;
const embeddedJson = (base64 = "") => {
  try {
    return JSON.parse(toText(atob(base64)));
  } catch {
    return base64;
  }
};

/** Messages that kubectl shows as single values. */
const SIMPLIFIED = {
  "meta.v1.Time": instant,
  "meta.v1.MicroTime": instant,
  "meta.v1.FieldsV1": (message) => embeddedJson(Object.values(message)[0]),
  "runtime.RawExtension": (message) => embeddedJson(Object.values(message)[0]),
  "resource.Quantity": (message) => message.string,

  "intstr.IntOrString": (message) => (message.type ? message.strVal : message.intVal),
};

/** Null if the value is not such an object. */
export async function decodeObject(value) {
  types ??= await (await fetch("kubernetes.json")).json();
  try {
    const envelope = Object.fromEntries(fields(value.slice(MAGIC.length)));
    const { 1: apiVersion, 2: kind } = Object.fromEntries(fields(envelope[1]));
    const [version, group = "core"] = apiVersion.split("/").reverse();
    const name = group === "internal.apiserver.k8s.io" ? "apiserverinternal" : group.split(".")[0];
    return { apiVersion, kind, ...decodeMessage(envelope[2], `${name}.${version}.${kind}`) };
  } catch {
    return null;
  }
}

/** Yields the number and the content of each field. Kubernetes uses only varints and lengths. */
function* fields(bytes) {
  let at = 0;
  const varint = () => {
    let value = 0n;
    for (let shift = 0n; shift < 70n && at < bytes.length; shift += 7n) {
      const byte = bytes.charCodeAt(at++);
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) {
        return BigInt.asIntN(64, value);
      }
    }
    throw new RangeError("malformed varint");
  };
  while (at < bytes.length) {
    const tag = Number(varint());
    const value = varint();
    if (tag % 8 === 0) {
      yield [tag >> 3, value];
    } else if (tag % 8 === 2 && value >= 0 && value <= bytes.length - at) {
      yield [tag >> 3, bytes.slice(at, (at += Number(value)))];
    } else {
      throw new RangeError("malformed field");
    }
  }
}

function decodeMessage(bytes, type) {
  const known = (types[type] ?? "1:metadata:meta.v1.ObjectMeta").split(" ").map((field) => field.split(":"));
  const object = Object.create(null);
  for (const [number, content] of fields(bytes)) {
    const [, name, declared] = known.find(([each]) => Number(each) === number) ?? [number, `#${number}`, "*string"];
    const element = declared.replace(/^[*%]/, "").replace(/^(?=[A-Z])/, type.replace(/\w+$/, ""));
    if (declared[0] === "*") {
      (object[name] ??= []).push(decodeField(content, element));
    } else if (declared[0] === "%") {
      const { 1: key = "", 2: entry = "" } = Object.fromEntries(fields(content));
      (object[name] ??= Object.create(null))[text(key)] = decodeField(entry, element);
    } else if (name === "" && element in types) {
      Object.assign(object, decodeField(content, element));
    } else if (content !== "" || element !== "string") {
      object[name] = decodeField(content, element);
    }
  }
  return object;
}

function decodeField(content, type) {
  if (typeof content === "bigint") {
    return type === "bool" ? content !== 0n : Number.isSafeInteger(Number(content)) ? Number(content) : String(content);
  }
  if (type === "string" || type === "bytes") {
    return type === "string" ? text(content) : btoa(content);
  }
  const decoded = decodeMessage(content, type);
  if (/\.(Extra|Attestation)Value$/.test(type)) {
    return decoded.items;
  }
  return type in SIMPLIFIED ? SIMPLIFIED[type](decoded) : decoded;
}
