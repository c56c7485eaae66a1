"""At least one call of every route. The parameters of a case name the data that `Scene` creates for it."""

from authenticator import Authenticator, encode
from outage_calls import CatchUp, Presence, Read, Write, gets, has, omits, using
from outage_scene import BYTES, NOTE, OTHER_BYTES, PASSWORD, TUS, text_to

ENCRYPTED = '"encrypted":true'
RECORD = {"id": BYTES, "data": OTHER_BYTES}
PACKAGES = {"signature_key": BYTES, "certificate": BYTES, "last_resort": OTHER_BYTES}
PREKEYS = {"identity_key": BYTES, "signed_prekey": {"key_id": 7, "public_key": BYTES, "signature": BYTES}}


def signed_in(scene, text):
    return using(lambda answer: has(scene.caller(answer.json).getOwnProfile(), text))


def downloadable(user):
    return using(lambda answer: has(user.readMedia(answer.json["media_id"]), "kumquat"))


def register_push(scene, user):
    return user.registerPush(user.device, provider="webhook", url=scene.site.provider.issuer)


MESSAGES = [
    lambda ann, group, history: Write(ann.sendMessage(**text_to(group, "quince")), has(history, "quince")),
    lambda ann, bob, new_direct: Write(
        ann.sendMessage(**text_to(bob.id, "quince", "user")), has(bob.getConversation(new_direct), "quince")),
    lambda ann, bob, new_direct: Read(
        ann.sendMessage(**text_to(bob.id, "quince", "user")), given=bob.block(ann.id), status=403, writes=True),
    lambda ann, message, history: Write(ann.editMessage(message, content="quince"), has(history, "quince")),
    lambda ann, message, history: Write(ann.deleteMessage(message, **{"for": "everyone"}), omits(history, "kumquat")),
    lambda ann, message, history: Write(ann.react(message, emoji="🍊"), has(history, "🍊")),
    lambda ann, message, history: Write(
        ann.unreact(message), omits(history, "🍊"), given=ann.react(message, emoji="🍊")),
    lambda ann, message: Write(ann.annotate(message, "tag", value="1"), has(ann.listAnnotated("tag"), message)),
    lambda ann, message, history: Write(
        ann.removeAnnotation(message, "tag"), omits(history, "quince"),
        given=ann.annotate(message, "tag", value="quince")),
    lambda ann, message: Read(
        ann.listAnnotated("private.star"), message, given=ann.annotate(message, "private.star", value="1")),
    lambda scene, ann, received: Write(
        ann.reportMessage(received, reason="Spam"), has(scene.admin("/reports"), received)),
    lambda ann, bob, received: Write(
        ann.acknowledgeMessage(received, status="read"), has(bob.messageInfo(received), '"read_count":1')),
    lambda ann, bob, message: Read(
        ann.messageInfo(message), '"read_count":1', given=bob.acknowledgeMessage(message, status="read")),
    lambda history, message: Read(history, message),
    lambda ann, message: Read(ann.searchMessages(query="kumquat"), message),
    lambda ann, group, message: Read(ann.searchMessages(query="kumquat", conversation_id=group), message),
    lambda ann, received: CatchUp(ann.poll(device=ann.device, wait_ms=0), received),
    lambda ann, received: CatchUp(ann.events(device=ann.device), received),
]

CONVERSATIONS = [
    lambda ann, direct: Read(ann.listConversations(), "Bob"),
    lambda ann, encrypted_group: Read(ann.listConversations(), ENCRYPTED),
    lambda ann, encrypted_direct: Read(ann.listConversations(), ENCRYPTED),
    lambda ann, encrypted_group: Read(ann.getConversation(encrypted_group), ENCRYPTED),
    lambda ann, encrypted_direct: Read(ann.getConversation(encrypted_direct), ENCRYPTED),
    lambda ann, direct: Write(ann.deleteConversation(direct), omits(ann.listConversations(), direct)),
    lambda ann, encrypted_group: Write(
        ann.setConversation(encrypted_group, pinned=True), has(ann.listConversations(), '"pinned":true'), ENCRYPTED),
    lambda ann, bob, group: Write(
        ann.setConversation(group, disappearing_ms=86_400_000), has(bob.getConversation(group), ":86400000"),
        ":86400000"),
    lambda ann, group, message: Write(ann.pin(group, message), has(ann.getConversation(group), message)),
    lambda ann, group, message: Write(
        ann.unpin(group, message), omits(ann.getConversation(group), message), given=ann.pin(group, message)),
]

GROUPS = [
    lambda ann, bob, group_request: Write(
        ann.createGroup(request_id=group_request, name="Quince", member_ids=[bob.id]),
        has(bob.listConversations(), "Quince")),
    lambda ann, encrypted_group: Read(ann.getGroup(encrypted_group), ENCRYPTED),
    lambda ann, bob, group: Write(ann.editGroup(group, name="Quince"), has(bob.listConversations(), "Quince")),
    lambda ann, group: Write(ann.deleteGroup(group), gets(ann.createInvite(group), 410)),
    lambda ann, bob, group: Read(ann.listMembers(group), bob.id),
    lambda ann, bob, empty_group: Write(
        ann.addMembers(empty_group, user_ids=[bob.id]), has(bob.listConversations(), empty_group)),
    lambda ann, bob, group: Write(ann.removeMember(group, bob.id), omits(ann.listMembers(group), bob.id)),
    lambda ann, bob, group: Write(ann.setRole(group, bob.id, role="admin"), has(ann.listMembers(group), '"admin"')),
    lambda ann, bob, group: Write(ann.leaveGroup(group), has(bob.listHooks(group))),
    lambda ann, empty_group, invite: Read(ann.listInvites(empty_group), invite),
    lambda ann, empty_group: Write(ann.createInvite(empty_group), has(ann.listInvites(empty_group), '"code"')),
    lambda ann, empty_group, invite: Write(ann.revokeInvites(empty_group), omits(ann.listInvites(empty_group), invite)),
    lambda anybody, invite: Read(anybody.describeInvite(invite), "Ann"),
    lambda bob, empty_group, invite: Write(bob.joinByInvite(invite), has(bob.listConversations(), empty_group)),
    lambda ann, bob, asked_group: Read(ann.listJoinRequests(asked_group), bob.id),
    lambda ann, bob, asked_group: Write(
        ann.approveJoin(asked_group, bob.id), has(bob.listConversations(), asked_group)),
    lambda ann, bob, asked_group: Write(
        ann.rejectJoin(asked_group, bob.id), omits(ann.listJoinRequests(asked_group), bob.id)),
    lambda ann, group, hook: Read(ann.listHooks(group), "Alerts"),
    lambda ann, group: Write(ann.createHook(group, name="Alerts", request_id="1"), has(ann.listHooks(group), "Alerts")),
    lambda ann, group, hook: Write(ann.revokeHook(group, hook["hook_id"]), omits(ann.listHooks(group), "Alerts")),
    lambda anybody, hook, history: Write(
        anybody.postToHook(hook["url"].split("/")[-1], text="quince"), has(history, "quince")),
]

ENCRYPTION = [
    lambda ann, encrypted_group: Read(ann.getEncryption(encrypted_group, after=0, members=1), ENCRYPTED),
    lambda ann, encrypted_group: Read(ann.sendMessage(**text_to(encrypted_group, "quince")), status=409, writes=True),
    lambda ann, bob, new_direct: Write(
        ann.commit(new_direct, generation=1, epoch=0, commit=BYTES, group_info=BYTES, peer_id=bob.id),
        has(bob.getEncryption(new_direct), ENCRYPTED)),
    lambda ann, encrypted_group: Read(ann.listProofs(encrypted_group), '"proof"'),
    lambda ann, encrypted_group: Read(ann.getWelcome(encrypted_group, position=1), BYTES),
    lambda ann, encrypted_group: Read(ann.getGroupInfo(encrypted_group), BYTES),
    lambda ann, bob, encrypted_group: Read(ann.getMemberRange(encrypted_group, user_id=bob.id), bob.id),
    lambda ann, bob, encrypted_group: Write(
        ann.leaveNote(encrypted_group, user_ids=[bob.id], **NOTE), has(bob.listNotes(), OTHER_BYTES), bob.id),
    lambda ann, note: Read(ann.listNotes(), note),
    lambda ann, note: Write(ann.deleteNotes(ids=[note]), omits(ann.listNotes(), note)),
    lambda ann, encrypted_message, envelope, history: Write(
        ann.changeEncryptedMessage(encrypted_message, change="edit", content=envelope(OTHER_BYTES)),
        has(history, OTHER_BYTES)),
    lambda ann, group, encrypted_message: Read(ann.locateMessage(encrypted_message), group),
    lambda ann: Write(ann.setAccountKey(account_key=BYTES), has(ann.listKeys(user_ids=[ann.id]), BYTES)),
    lambda ann: Write(ann.publishKeyPackages(ann.device, **PACKAGES), has(ann.listKeys(user_ids=[ann.id]), BYTES)),
    lambda ann, account_key: Write(ann.publishStandby(**PACKAGES), has(ann.listKeys(user_ids=[ann.id]), BYTES)),
    lambda ann, bob: Read(
        ann.listKeys(user_ids=[ann.id, bob.id]), BYTES, given=bob.publishKeyPackages(bob.device, **PACKAGES)),
    lambda ann, bob: Read(
        ann.claimKeyPackages(devices=[{"user_id": bob.id, "device_id": bob.device}]), OTHER_BYTES,
        given=bob.publishKeyPackages(bob.device, **PACKAGES), writes=True),
    lambda ann: Write(ann.archive(records=[RECORD]), has(ann.lookUpArchive(ids=[BYTES]), OTHER_BYTES)),
    lambda ann: Read(ann.lookUpArchive(ids=[BYTES]), OTHER_BYTES, given=ann.archive(records=[RECORD])),
    lambda ann: Write(
        ann.deleteFromArchive(ids=[BYTES]), omits(ann.lookUpArchive(ids=[BYTES]), OTHER_BYTES),
        given=ann.archive(records=[RECORD])),
    lambda ann: Write(ann.uploadKeys(ann.device, **PREKEYS), has(ann.keyStock(ann.device), '"signed_prekey_id":7')),
    lambda ann: Read(ann.keyStock(ann.device), '"signed_prekey_id":7', given=ann.uploadKeys(ann.device, **PREKEYS)),
    lambda ann, bob: Read(ann.takeKeys(bob.id), bob.device, given=bob.uploadKeys(bob.device, **PREKEYS), writes=True),
]

PEOPLE = [
    lambda ann, bob, tag: Read(ann.findPeople(query=f"Bob {tag}"), bob.id),
    lambda ann, bob, username: Read(bob.findPeople(query=username), ann.id),
    lambda ann: Read(ann.listPeople(), "Ann"),
    lambda ann, bob: Read(ann.getProfiles(user_ids=[ann.id, bob.id]), "Bob"),
    lambda ann, bob: Read(ann.getProfiles(user_ids=[ann.id, bob.id]), "deleted_user_ids", given=bob.deleteMe()),
    lambda ann, bob: Read(ann.getProfile(bob.id), "Bob"),
    lambda ann, username: Read(ann.getOwnProfile(), username),
    lambda ann, bob: Write(ann.setProfile(name="Quince"), has(bob.getProfile(ann.id), "Quince")),
    lambda ann, free_name: Write(ann.setProfile(username=free_name), has(ann.findPeople(query=free_name), ann.id)),
    lambda bob, username: Read(bob.setProfile(username=username), status=409, writes=True),
    lambda scene, backend, new_id: Write(
        backend.createUser(new_id, name="Quince"), has(scene.admin(f"/users/{new_id}"), "Quince")),
    lambda backend, bob, received, history: Write(backend.deleteUser(bob.id), omits(history, "kumquat")),
    lambda ann, bob, group, message: Write(ann.deleteMe(), omits(bob.listMessages(group), "kumquat")),
    lambda ann, group: Read(ann.listImports()),
    lambda ann, message: Read(ann.exportMe(), "kumquat", varying=["exported_at"]),
    lambda ann: Read(ann.getSettings(), "nobody", given=ann.setSettings(online="nobody")),
    lambda ann: Write(ann.setSettings(online="nobody"), has(ann.getSettings(), "nobody")),
    lambda ann, bob: Read(ann.listBlocks(), bob.id, given=ann.block(bob.id)),
    lambda ann, bob, direct: Write(ann.block(bob.id), has(ann.getConversation(direct), '"blocked":true')),
    lambda ann, bob, direct: Write(
        ann.unblock(bob.id), has(bob.sendMessage(**text_to(ann.id, "quince", "user"))), given=ann.block(bob.id)),
    lambda ann, online_bob: Presence(ann.presence(online_bob.id)),
    lambda ann, online_bob: Presence(ann.presences(user_ids=[ann.id, online_bob.id])),
]

DEVICES = [
    lambda ann: Read(ann.listDevices(), ann.device),
    lambda ann: Write(ann.renameDevice(ann.device, name="Quince"), has(ann.listDevices(), "Quince")),
    lambda ann: Write(ann.revokeDevice(ann.device), gets(ann.getOwnProfile(), 401)),
    lambda scene, ann: Write(register_push(scene, ann), has(ann.listDevices(), "webhook")),
    lambda scene, ann: Write(
        ann.unregisterPush(ann.device), omits(ann.listDevices(), "webhook"), given=register_push(scene, ann)),
]

ACCOUNTS = [
    lambda scene, anybody, new_id, free_name: Write(
        anybody.signUp(request_id=new_id, name="Cat", user_id=new_id, username=free_name), signed_in(scene, free_name)),
    lambda scene, anybody, tag, free_name: Write(
        anybody.signUp(request_id=tag, name="Cat", username=free_name), signed_in(scene, free_name)),
    lambda scene, anybody, ann, username: Write(
        anybody.signIn(username=username, password=PASSWORD), signed_in(scene, ann.id),
        given=ann.setPassword(new=PASSWORD)),
    lambda scene, anybody, ann, reset_code: Write(
        anybody.useResetLink(code=reset_code, request_id="1"), signed_in(scene, ann.id)),
    lambda scene, anybody, ann: Write(
        anybody.refreshSession(refresh_token=ann.session["refresh_token"]), signed_in(scene, ann.id)),
    lambda ann: Write(ann.signOut(), gets(ann.getOwnProfile(), 401)),
    lambda ann: Read(ann.getOwnProfile(), given=ann.signOut(), status=401, varying=["message"]),
    lambda ann, username: Read(ann.getLogin(), username),
    lambda ann: Write(ann.setPassword(new=PASSWORD), has(ann.getLogin(), '"has_password":true')),
    lambda ann, anybody: Write(
        ann.inviteFriend(), using(lambda answer: has(anybody.describeInvite(answer.json["code"]), "Ann"))),
    lambda anybody: Read(anybody.startSignOn(), status=303),
    lambda anybody: Read(anybody.signOnCallback(code="code", state="state"), status=303),
    lambda scene, anybody, sign_on: Write(anybody.finishSignOn(**sign_on), signed_in(scene, "Ann"), is_single_use=True),
    lambda scene, anybody, ann, linked_sign_on: Write(
        anybody.finishSignOn(**linked_sign_on), signed_in(scene, ann.id), is_single_use=True),
    lambda ann, sign_on: Write(
        ann.linkSignOn(**sign_on), has(ann.getLogin(), '"oidc_linked":true'), is_single_use=True),
    lambda anybody, ann, account_key, lookup: Read(
        anybody.createChallenge(lookup=lookup), ann.id, status=201, varying=["challenge", "expires_at"],
        given=ann.setRecoveryLookup(lookup=lookup, account_key=account_key)),
    lambda anybody, ann, account_key, lookup: Write(
        ann.setRecoveryLookup(lookup=lookup, account_key=account_key),
        has(anybody.createChallenge(lookup=lookup), ann.id)),
    lambda scene, anybody, ann, challenge, recovery_signature: Write(
        anybody.signInWithRecoveryCode(user_id=ann.id, challenge=challenge, signature=recovery_signature),
        signed_in(scene, ann.id), is_single_use=True),
    lambda scene, anybody, ann, passkey, challenge: Write(
        anybody.signInWithPasskey(**passkey.get(challenge, ann.id)), signed_in(scene, ann.id), is_single_use=True),
    lambda ann, passkey: Read(ann.listPasskeys(), "Phone"),
    lambda ann, challenge: Write(ann.addPasskey(**Authenticator().create(challenge)), has(ann.listPasskeys(), "Phone")),
    lambda ann, passkey: Write(ann.removePasskey(encode(passkey.id)), omits(ann.listPasskeys(), "Phone")),
    lambda ann, passkey, account_key: Write(
        ann.sealForPasskey(encode(passkey.id), account_key=account_key, sealed_secret=BYTES),
        has(ann.listPasskeys(), '"unlocks":true')),
    lambda anybody: Write(
        anybody.openLink(), using(lambda answer: has(anybody.readLink(answer.json["link_id"], wait_ms=0)))),
    lambda anybody, ann, link: Read(
        anybody.readLink(link["link_id"], wait_ms=0), ann.id, given=ann.approveLink(link["code"]),
        varying=["token", "expires_at"]),
    lambda anybody, ann, link: Write(
        ann.approveLink(link["code"]), has(anybody.readLink(link["link_id"], wait_ms=0), ann.id), is_single_use=True),
]

FILES = [
    lambda ann: Write(ann.createMedia(body=b"kumquat"), downloadable(ann)),
    lambda ann, bob, group, own_file: Write(
        ann.sendMessage(**text_to(group, "{}", message_type="file", media=[own_file])),
        has(bob.readMedia(own_file), "kumquat")),
    lambda ann, group, file: Read(ann.listAttachments(group), file),
    lambda ann, file: Read(ann.readMedia(file), "kumquat"),
    lambda ann, file: Read(ann.describeMedia(file)),
    lambda ann, file: Write(ann.copyMedia(file), downloadable(ann)),
    lambda ann, file: Read(ann.linkMedia(file), file, varying=["url", "expires_at"]),
    lambda ann: Write(
        ann.beginUpload(headers=TUS | {"Upload-Length": "7"}),
        using(lambda answer: has(ann.readUpload(answer.headers["location"].split("/")[-1], headers=TUS)))),
    lambda ann, upload: Read(ann.readUpload(upload, headers=TUS)),
    lambda ann, upload: Write(
        ann.continueUpload(
            upload, body=b"kumquat",
            headers=TUS | {"Upload-Offset": "0", "Content-Type": "application/offset+octet-stream"}),
        has(ann.readUpload(upload, headers=TUS), "upload-offset: 7")),
    lambda ann, upload: Write(ann.endUpload(upload, headers=TUS), gets(ann.readUpload(upload, headers=TUS), 404)),
]

SERVER = [
    lambda anybody: Read(anybody.server(), "version", varying=["nodes", "time"]),
    lambda anybody: Read(anybody.openapi(), "openapi"),
    lambda anybody: Read(anybody.asyncapi(), "asyncapi"),
    # Previews are off in tests. Only the check of the caller needs a partition.
    lambda scene, ann: Read(ann.fetchPreview(url=scene.site.provider.issuer), status=403),
]

ADMINISTRATION = [
    lambda scene, ann: Read(scene.admin(f"/users?query={ann.id}"), "Ann"),
    lambda scene: Read(scene.admin("/users?sort=storage"), "Ann"),
    lambda scene, ann, group: Read(scene.admin(f"/users/{ann.id}"), "Hike"),
    lambda scene, ann, bob, group: Read(scene.admin(f"/users/{ann.id}/owned-groups"), bob.id),
    lambda scene, ann: Read(scene.admin(f"/users/{ann.id}/imports")),
    lambda scene, tag, group: Read(scene.admin(f"/groups?query={tag}"), group),
    lambda scene, encrypted_group: Read(scene.admin(f"/groups/{encrypted_group}"), ENCRYPTED),
    lambda scene: Read(scene.admin("/invites"), "code"),
    lambda scene, ann, received: Read(
        scene.admin("/reports"), received, given=ann.reportMessage(received, reason="Spam")),
    lambda scene, ann, reset_code: Read(scene.admin(f"/audit?query={ann.id}"), ann.id),
    lambda scene: Read(scene.admin("/bots")),
]

CASES = MESSAGES + CONVERSATIONS + GROUPS + ENCRYPTION + PEOPLE + DEVICES + ACCOUNTS + FILES + SERVER + ADMINISTRATION
