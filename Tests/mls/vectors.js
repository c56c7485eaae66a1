// The MLS working group's test vectors (mlswg/mls-implementations, test-vectors.md). Each function checks one entry of
// the file with its name.

import { concat, EMPTY, equal } from "../../Sources/Web/mls/bytes.js";
import { decode, encode, Reader, u32, Writer } from "../../Sources/Web/mls/codec.js";
import { mac } from "../../Sources/Web/mls/crypto.js";
import { protect, senderDataKey, signContent, unprotect } from "../../Sources/Web/mls/framing.js";
import { decodeKeyPackage, referenceOf } from "../../Sources/Web/mls/key-package.js";
import * as schedule from "../../Sources/Web/mls/key-schedule.js";
import { deriveSecret, refHash } from "../../Sources/Web/mls/labeled.js";
import * as mls from "../../Sources/Web/mls/mls.js";
import { applyProposals } from "../../Sources/Web/mls/proposals.js";
import { createSecretTree, takeKey } from "../../Sources/Web/mls/secret-tree.js";
import { treeHash } from "../../Sources/Web/mls/tree-hash.js";
import * as math from "../../Sources/Web/mls/tree-math.js";
import { checkTree } from "../../Sources/Web/mls/tree-validation.js";
import { copyTree, decodeTree, encodeTree, leafAt, resolution } from "../../Sources/Web/mls/tree.js";
import { createPath, decryptPath, encryptPath, mergePath } from "../../Sources/Web/mls/treekem.js";
import { openWelcome } from "../../Sources/Web/mls/welcome.js";
import * as wire from "../../Sources/Web/mls/wire.js";
import { ANYONE, assert, range, rejects, same, unhex } from "./support.js";

const contextOf = (vector, fields) => ({
  version: 1,
  cipherSuite: 1,
  groupId: unhex(vector.group_id),
  epoch: BigInt(vector.epoch),
  treeHash: unhex(vector.tree_hash ?? ""),
  confirmedTranscriptHash: unhex(vector.confirmed_transcript_hash),
  extensions: [],
  ...fields,
});

async function ownKeyPackage(vector) {
  const message = unhex(vector.key_package);
  const reference = await referenceOf(decodeKeyPackage(message));
  const leafPrivateKey = unhex(vector.encryption_priv ?? "");
  return { message, reference, initPrivateKey: unhex(vector.init_priv), leafPrivateKey };
}

async function passiveClient(vector) {
  const findPsk = (id) => unhex(vector.external_psks.find(({ psk_id }) => equal(unhex(psk_id), id)).psk);
  const tree = vector.ratchet_tree ? unhex(vector.ratchet_tree) : undefined;
  const options = { ...ANYONE, findPsk, tree, maxLifetimeSeconds: Infinity };
  const device = { signatureKeys: await mls.signatureKeyPair(unhex(vector.signature_priv)) };
  let { group } = await mls.joinGroup(device, unhex(vector.welcome), [await ownKeyPackage(vector)], options);
  same(mls.describeGroup(group).epochAuthenticator, vector.initial_epoch_authenticator);
  for (const epoch of vector.epochs) {
    for (const message of [...epoch.proposals, epoch.commit]) {
      ({ group } = await mls.processMessage(group, unhex(message), options));
      group = mls.loadGroup(mls.saveEpochState(group), mls.saveMessageState(group));
    }
    same(mls.describeGroup(group).epochAuthenticator, epoch.epoch_authenticator);
  }
}

export const vectors = {
  "passive-client-welcome": passiveClient,
  "passive-client-handling-commit": passiveClient,

  "tree-math"(vector) {
    const nodes = range(vector.n_nodes);
    const root = math.root(vector.n_leaves);
    same([2 * vector.n_leaves - 1, root], [vector.n_nodes, vector.root]);
    for (const name of ["left", "right"]) same(nodes.map((n) => math.isLeaf(n) ? null : math[name](n)), vector[name]);
    for (const name of ["parent", "sibling"]) same(nodes.map((n) => n === root ? null : math[name](n)), vector[name]);
  },

  deserialization({ vlbytes_header: header, length }) {
    same(new Reader(unhex(header)).length(), length);
    const writer = new Writer();
    writer.length(length);
    same(writer.finish(), header);
  },

  async "crypto-basics"(vector) {
    let v = vector.ref_hash;
    same(await refHash(v.label, unhex(v.value)), v.out);
    v = vector.expand_with_label;
    same(await mls.expandWithLabel(unhex(v.secret), v.label, unhex(v.context), v.length), v.out);
    v = vector.derive_secret;
    same(await deriveSecret(unhex(v.secret), v.label), v.out);
    v = vector.derive_tree_secret;
    same(await mls.expandWithLabel(unhex(v.secret), v.label, encode(u32, v.generation), v.length), v.out);
    v = vector.sign_with_label;
    same((await mls.signatureKeyPair(unhex(v.priv))).publicKey, v.pub);
    for (const signature of [unhex(v.signature), await mls.signWithLabel(unhex(v.priv), v.label, unhex(v.content))]) {
      assert(await mls.verifyWithLabel(unhex(v.pub), v.label, unhex(v.content), signature));
    }
    v = vector.encrypt_with_label;
    const keys = await mls.encryptionKeyPair(unhex(v.priv));
    same(keys.publicKey, v.pub);
    const ours = await mls.encryptWithLabel(keys.publicKey, v.label, unhex(v.context), unhex(v.plaintext));
    for (const sealed of [{ kemOutput: unhex(v.kem_output), ciphertext: unhex(v.ciphertext) }, ours]) {
      same(await mls.decryptWithLabel(keys, v.label, unhex(v.context), sealed), v.plaintext);
    }
  },

  async "secret-tree"({ sender_data: data, encryption_secret: secret, leaves }) {
    const { key, nonce } = data;
    same(await senderDataKey(unhex(data.sender_data_secret), unhex(data.ciphertext)), { key, nonce });
    let tree = createSecretTree(unhex(secret), leaves.length);
    for (const [leafIndex, entries] of leaves.entries()) {
      for (const entry of entries) {
        for (const kind of ["handshake", "application"]) {
          const taken = await takeKey(tree, leafIndex, kind, entry.generation);
          same(taken.key, { key: entry[`${kind}_key`], nonce: entry[`${kind}_nonce`] });
          tree = taken.secretTree;
        }
      }
    }
  },

  async "message-protection"(vector) {
    const member = (leafIndex) => ({
      epochState: {
        context: contextOf(vector),
        leafIndex,
        signatureKey: unhex(vector.signature_priv),
        tree: { nodes: [null, null, { type: "leaf", value: { signatureKey: unhex(vector.signature_pub) } }] },
        secrets: { senderData: unhex(vector.sender_data_secret), membership: unhex(vector.membership_key) },
      },
      messageState: { secretTree: createSecretTree(unhex(vector.encryption_secret), 2) },
    });
    const bodies = [
      { type: "proposal", proposal: decode(wire.Proposal, unhex(vector.proposal)) },
      { type: "commit", commit: decode(wire.Commit, unhex(vector.commit)) },
      { type: "application", data: unhex(vector.application) },
    ];
    const read = async (message) => (await unprotect(member(0), message, {})).signed.content.body;
    for (const body of bodies) {
      for (const form of ["pub", "priv"]) {
        const sender = { type: "member", leafIndex: 1 };
        const signed = await signContent(member(1).epochState, sender, body, { public: form === "pub" });
        const { message } = await protect(member(1), signed, {});
        if (body.type === "application" && form === "pub") {
          await rejects("public_application", () => read(message));
        } else {
          same(await read(unhex(vector[`${body.type}_${form}`])), body);
          same(await read(message), body);
        }
      }
    }
  },

  async "key-schedule"(vector) {
    let initSecret = unhex(vector.initial_init_secret);
    for (const [epoch, v] of vector.epochs.entries()) {
      const context = contextOf({ ...v, group_id: vector.group_id, epoch });
      same(encode(wire.GroupContext, context), v.group_context);
      const joinerSecret = await schedule.joinerSecretOf(initSecret, unhex(v.commit_secret), context);
      same(joinerSecret, v.joiner_secret);
      same(await schedule.welcomeSecretOf(joinerSecret, unhex(v.psk_secret)), v.welcome_secret);
      const secrets = await schedule.epochSecretsOf(joinerSecret, unhex(v.psk_secret), context);
      same(secrets, {
        senderData: v.sender_data_secret,
        encryption: v.encryption_secret,
        exporter: v.exporter_secret,
        external: v.external_secret,
        confirmation: v.confirmation_key,
        membership: v.membership_key,
        resumption: v.resumption_psk,
        authenticator: v.epoch_authenticator,
        init: v.init_secret,
      });
      same((await mls.deriveKeyPair(secrets.external)).publicKey, v.external_pub);
      const { label, context: exporterContext, length, secret } = v.exporter;
      same(await schedule.exportFromEpoch(secrets.exporter, label, unhex(exporterContext), length), secret);
      initSecret = secrets.init;
    }
  },

  async psk_secret(vector) {
    const psks = vector.psks.map((v) => (
      { id: { type: "external", id: unhex(v.psk_id), nonce: unhex(v.psk_nonce) }, secret: unhex(v.psk) }
    ));
    same(await schedule.combinePsks(psks), vector.psk_secret);
  },

  async "transcript-hashes"(vector) {
    const commit = decode(wire.AuthenticatedContent, unhex(vector.authenticated_content));
    const confirmed = await schedule.confirmedHashOf(unhex(vector.interim_transcript_hash_before), commit);
    same(confirmed, vector.confirmed_transcript_hash_after);
    same(await mac(unhex(vector.confirmation_key), confirmed), commit.auth.confirmationTag);
    same(await schedule.interimHashOf(confirmed, commit.auth.confirmationTag), vector.interim_transcript_hash_after);
  },

  async welcome(vector) {
    const { info, joinerSecret, pskSecret } = await openWelcome(
      unhex(vector.welcome),
      [await ownKeyPackage(vector)],
      {},
    );
    const signed = encode(wire.GroupInfoTBS, info);
    assert(await mls.verifyWithLabel(unhex(vector.signer_pub), "GroupInfoTBS", signed, info.signature));
    const { confirmation } = await schedule.epochSecretsOf(joinerSecret, pskSecret, info.context);
    same(await mac(confirmation, info.context.confirmedTranscriptHash), info.confirmationTag);
  },

  async "tree-operations"(vector) {
    const tree = decodeTree(unhex(vector.tree_before));
    same(await treeHash(tree), vector.tree_hash_before);
    const proposal = decode(wire.Proposal, unhex(vector.proposal));
    const list = [{ proposal, sender: { type: "member", leafIndex: vector.proposal_sender } }];
    const { draft } = applyProposals({ tree, context: { epoch: 0n } }, list, { type: "member", leafIndex: -1 });
    same(encodeTree(draft), vector.tree_after);
    same(await treeHash(draft), vector.tree_hash_after);
  },

  async "tree-validation"(vector) {
    const tree = decodeTree(unhex(vector.tree));
    await checkTree(tree, unhex(vector.group_id));
    same(tree.hashes, vector.tree_hashes);
    same(tree.nodes.map((_, node) => resolution(tree, node)), vector.resolutions);
  },

  async treekem(vector) {
    const tree = decodeTree(unhex(vector.ratchet_tree));
    const groupId = unhex(vector.group_id);
    const added = new Set();
    const members = new Map();
    for (const leaf of vector.leaves_private) {
      const keys = new Map([[2 * leaf.index, await mls.encryptionKeyPair(unhex(leaf.encryption_priv))]]);
      for (const { node, path_secret: secret } of leaf.path_secrets) {
        keys.set(node, await mls.deriveKeyPair(await deriveSecret(unhex(secret), "node")));
      }
      for (const [node, { publicKey }] of keys) same(publicKey, tree.nodes[node].value.encryptionKey);
      members.set(leaf.index, { keys, signatureKey: unhex(leaf.signature_priv) });
    }
    const receive = async (committer, path, checkSecrets) => {
      const draft = copyTree(tree);
      await mergePath(draft, { groupId, leafIndex: committer }, path, added);
      const context = contextOf(vector, { treeHash: await treeHash(draft) });
      for (const [index, { keys }] of members) {
        if (index === committer) continue;
        checkSecrets(index, await decryptPath(draft, { committer, path, added, context }, index, keys));
      }
      return context.treeHash;
    };
    for (const { sender, ...v } of vector.update_paths) {
      const hash = await receive(sender, decode(wire.UpdatePath, unhex(v.update_path)), (index, secrets) => {
        same([secrets.steps[0].secret, secrets.commitSecret], [v.path_secrets[index], v.commit_secret]);
      });
      same(hash, v.tree_hash_after);
      const draft = copyTree(tree);
      const { signatureKey } = members.get(sender);
      const own = await createPath(draft, { groupId, leafIndex: sender }, leafAt(tree, sender), signatureKey);
      const path = await encryptPath(draft, own, added, contextOf(vector, { treeHash: await treeHash(draft) }));
      await receive(sender, path, (_, secrets) => same(secrets.commitSecret, own.commitSecret));
    }
  },

  messages(vector) {
    const proposals = [
      "add",
      "update",
      "remove",
      "pre_shared_key",
      "re_init",
      "external_init",
      "group_context_extensions",
    ];
    const codecs = { ratchet_tree: wire.RatchetTree, group_secrets: wire.GroupSecrets, commit: wire.Commit };
    for (const [name, value] of Object.entries(vector)) {
      const type = proposals.findIndex((proposal) => name === `${proposal}_proposal`) + 1;
      const bytes = concat(type ? [0, type] : EMPTY, unhex(value));
      const codec = type ? wire.Proposal : codecs[name];
      same(codec ? encode(codec, decode(codec, bytes)) : wire.encodeMessage(wire.decodeMessage(bytes)), bytes);
    }
  },
};
