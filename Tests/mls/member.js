// One device of the built bundle, driven by Tests/process/encryption/mls_partners.py: member.js BUNDLE IDENTITY
// Each line of input is a JSON array of an operation and its arguments. Bytes are hexadecimal.

import process from "node:process";
import { createInterface } from "node:readline";
import { pathToFileURL } from "node:url";
import { ANYONE, show, unhex } from "./support.js";

const [bundle, identity] = process.argv.slice(2);
const mls = await import(pathToFileURL(bundle).href);
const device = {
  identity: unhex(identity),
  signatureKeys: await mls.signatureKeyPair(),
  leafExtensions: [{ type: 0xf001, data: unhex("01") }],
};
const keyPackages = [];
let group;

function adopt(result) {
  group = result.next ?? result.group;
  return result;
}

const operations = {
  async keyPackage(lastResort) {
    keyPackages.push(await mls.createKeyPackage(device, { lastResort }));
    return keyPackages.at(-1).message;
  },
  create: async () => void adopt({ group: await mls.createGroup(device) }),
  join: async (welcome) => void adopt(await mls.joinGroup(device, unhex(welcome), keyPackages, ANYONE)),
  joinExternally: async (info) => adopt(await mls.joinExternally(device, unhex(info), ANYONE)).message,
  async commit(add, remove, renewKeys = true, isPublic = false) {
    const options = { ...ANYONE, add: add.map(unhex), remove, renewKeys, public: isPublic };
    const { message, welcome } = adopt(await mls.createCommit(group, options));
    return [message, welcome];
  },
  proposeUpdate: async () => adopt(await mls.propose(group, { type: "update" })).message,
  encrypt: async (data) =>
    adopt(await mls.encrypt(group, unhex(data), { authenticatedData: unhex("02"), padTo: 64 })).message,
  receive: async (message) => adopt(await mls.processMessage(group, unhex(message), ANYONE)).data,
  groupInfo: () => mls.createGroupInfo(group),
  describe: () => group && mls.describeGroup(group),
  exportSecret: (label) => mls.exportSecret(group, label, unhex(""), 32),
};

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...values] = JSON.parse(line);
  try {
    console.log(show({ result: await operations[name](...values) ?? null }));
  } catch (error) {
    console.log(show({ error: error.stack }));
  }
}
