openapi: 3.1.0
info:
  title: Martlet
  version: "1"
  license: {name: Apache-2.0, identifier: Apache-2.0}
  description: >-
    The REST API of Martlet. It has the same rules and errors as the WebSocket (GET /v1/asyncapi.yaml).
    Times are milliseconds since the Unix epoch, and limits are the defaults. Every error response has the body
    components/schemas/Error. A backend, whose token has the scope `server`, names the user it acts for with `sender_id`,
    in the body or the query. Under overload, any request can get 503 overloaded, or 504 unknown if it may have been
    carried out; retry after retry_after_ms, with backoff. Concurrent sends to one conversation can overtake each other.
servers:
  - {url: ..}
security:
  - token: []
paths:
  /v1/messages:
    post:
      operationId: sendMessage
      summary: Sends a message. Idempotent by client_message_id. A successful response means that a majority of replicas has stored it.
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/Send'}}}}
      responses:
        '201': {description: Stored, content: {application/json: {schema: {$ref: '#/components/schemas/Sent'}}}}
        '200': {description: Duplicate of an earlier send, content: {application/json: {schema: {$ref: '#/components/schemas/Sent'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/messages/{id}:
    parameters: [{$ref: '#/components/parameters/MessageID'}]
    patch:
      operationId: editMessage
      summary: Edits one of the caller's messages, within 15 minutes of sending. Give content for a text, or caption for an image, video or file.
      requestBody: {required: true, content: {application/json: {schema: {type: object, anyOf: [{required: [content]}, {required: [caption]}], properties: {content: {type: string, minLength: 1, maxLength: 65536}, caption: {type: string, description: Replaces the text field of the message's JSON content; empty removes it.}, mentions: {type: array, items: {$ref: '#/components/schemas/UserID'}, description: Replaces the mentioned users. Without it they stay.}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses: &update
        '200': {description: Done, content: {application/json: {schema: {$ref: '#/components/schemas/Update'}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: deleteMessage
      summary: Deletes a message for the caller, or for everyone. Senders may delete for everyone within 60 hours, and group admins at any time.
      parameters:
        - {name: for, in: query, schema: {type: string, enum: [everyone, me], default: me}}
        - {$ref: '#/components/parameters/ActingFor'}
      responses: *update
  /v1/messages/{id}/reaction:
    parameters: [{$ref: '#/components/parameters/MessageID'}]
    put:
      operationId: react
      summary: Sets the caller's reaction, replacing any earlier one. Emoji are returned in their fully qualified form.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [emoji], properties: {emoji: {type: string, minLength: 1}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses: *update
    delete:
      operationId: unreact
      summary: Removes the caller's reaction.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: *update
  /v1/messages/{id}/annotations/{kind}:
    parameters:
      - {$ref: '#/components/parameters/MessageID'}
      - &annotationKind {name: kind, in: path, required: true, schema: {$ref: '#/components/schemas/AnnotationKind'}}
    put:
      operationId: annotate
      summary: Sets the caller's annotation of this kind. The limits get 409 annotations_full, and a closed kind 409 annotation_closed.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [value], properties: {value: {type: string, minLength: 1, description: 'At most 1,024 bytes, or an Envelope as JSON text.'}, encrypted: {type: boolean, description: The value is an Envelope. Required for shared kinds in an encrypted conversation; refused for private kinds.}, closes: {type: string, description: Another shared kind that nobody can change while this annotation exists. For the message's sender and group admins.}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses: &annotated
        '200': {description: The annotation as it is now, content: {application/json: {schema: {$ref: '#/components/schemas/AnnotationChange'}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: removeAnnotation
      summary: Removes the caller's annotation of this kind.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: *annotated
  /v1/messages/{id}/report:
    parameters: [{$ref: '#/components/parameters/MessageID'}]
    post:
      operationId: reportMessage
      summary: Shows a message to the operator. Reporting it again returns the open report unchanged.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [reason], properties: {reason: {type: string, minLength: 1, description: At most 1000 bytes}, text: {type: string, description: 'The plaintext of an end-to-end encrypted message, at most 16384 bytes. Shown as unverified'}, picture: {type: string, description: 'A copy of the picture in the message: a JPEG, PNG or WebP file in Base64, at most 65536 characters. Shown as unverified'}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses:
        '201': {description: Reported, content: {application/json: {schema: {type: object, required: [report_id], properties: {report_id: {$ref: '#/components/schemas/ID'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/messages/{id}/status:
    parameters: [{$ref: '#/components/parameters/MessageID'}]
    post:
      operationId: acknowledgeMessage
      summary: Marks all messages up to this one as delivered or read. Idempotent; the position never moves backward.
      parameters:
        - {name: device, in: query, description: "The device that has stored these messages, and need not get them again. By default, the token's device.", schema: {$ref: '#/components/schemas/DeviceID'}}
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [status], properties: {status: {type: string, enum: [delivered, read]}, timestamp: {$ref: '#/components/schemas/Time'}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses:
        '200': {description: Done, content: {application/json: {schema: {type: object, required: [message_id, status], properties: {message_id: {$ref: '#/components/schemas/ID'}, status: {type: string, enum: [delivered, read]}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/messages/{id}/info:
    parameters: [{$ref: '#/components/parameters/MessageID'}]
    get:
      operationId: messageInfo
      summary: Lists delivery and read times for everyone who was a member when the message was sent. Available to the sender and to group members.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: Receipts per member, content: {application/json: {schema: {$ref: '#/components/schemas/Info'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations:
    get:
      operationId: listConversations
      summary: Lists pinned conversations first, then the others by latest activity.
      parameters: [{$ref: '#/components/parameters/Cursor'}, {$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: A page, content: {application/json: {schema: {type: object, required: [conversations, next_cursor, has_more], properties: {conversations: {type: array, items: {$ref: '#/components/schemas/Conversation'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, has_more: {type: boolean}, partial: {const: true, description: 'A partition did not respond, so encrypted and avatar may be missing from some conversations, and a title may be a user ID.'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}:
    parameters: [{$ref: '#/components/parameters/ConversationID'}]
    get:
      operationId: getConversation
      summary: Returns one conversation, including its pins and disappearing_ms.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: &conversation
        '200': {description: The conversation, content: {application/json: {schema: {$ref: '#/components/schemas/Conversation'}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: deleteConversation
      summary: Clears a conversation on all of the caller's devices. Other members are not affected.
      parameters:
        - {$ref: '#/components/parameters/ActingFor'}
        - {name: up_to_seq, in: query, description: The last message to clear. Defaults to all., schema: {type: integer, minimum: 1}}
      responses:
        '200': {description: Cleared, content: {application/json: {schema: {type: object, required: [conversation_id, deleted], properties: {conversation_id: {$ref: '#/components/schemas/ID'}, deleted: {const: true}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}/settings:
    parameters: [{$ref: '#/components/parameters/ConversationID'}]
    patch:
      operationId: setConversation
      summary: Changes the caller's settings for a conversation. disappearing_ms applies to all members and is 0, 86400000, 604800000 or 7776000000.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {muted_until: {type: [integer, 'null'], minimum: 0}, pinned: {type: boolean}, archived: {type: boolean}, marked_unread: {type: boolean}, disappearing_ms: {type: [integer, 'null'], minimum: 0}}}}}}
      responses: *conversation
  /v1/conversations/{id}/pins/{message}:
    parameters:
      - {$ref: '#/components/parameters/ConversationID'}
      - {name: message, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}
      - {$ref: '#/components/parameters/ActingFor'}
    put:
      operationId: pin
      summary: Pins a message for all members. A fourth pin gets 409 pins_full. In a group, this needs the edit_info permission.
      responses: *update
    delete:
      operationId: unpin
      summary: Unpins a message.
      responses: *update
  /v1/conversations/{id}/messages:
    parameters: [{$ref: '#/components/parameters/ConversationID'}]
    get:
      operationId: listMessages
      summary: Returns a page of history. A page ends at 1 MB, so continue until next_cursor is null.
      parameters:
        - {$ref: '#/components/parameters/Cursor'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/ActingFor'}
        - {name: order, in: query, schema: {type: string, enum: [asc, desc], default: desc}}
        - {name: around, in: query, description: Centers the page on this seq or message ID., schema: {type: string}}
        - {name: proof, in: query, description: Adds the hash chain fields., schema: {type: string, enum: ['0', '1', 'true', 'false']}}
        - {name: stale_ok, in: query, description: Allows a read from the node's own replica., schema: {type: string, enum: ['0', '1', 'true', 'false']}}
        - {name: min_seq, in: query, description: With stale_ok; reads from the leader if the replica has not reached this seq., schema: {type: integer, minimum: 0}}
      responses:
        '200': {description: A page, content: {application/json: {schema: {type: object, required: [messages, next_cursor, has_more, newest_seq], properties: {messages: {type: array, items: {$ref: '#/components/schemas/Message'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, prev_cursor: {type: [string, 'null'], description: With around. Pass it as cursor together with the opposite order.}, has_more: {type: boolean}, newest_seq: {$ref: '#/components/schemas/Seq'}, gone_up_to_seq: {$ref: '#/components/schemas/Seq'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}/attachments:
    parameters: [{$ref: '#/components/parameters/ConversationID'}]
    get:
      operationId: listAttachments
      summary: Lists the messages with pictures, videos, recordings or files, newest first. Works without search.enabled.
      parameters:
        - &has {name: has, in: query, description: 'One or more of image, video, audio, file, link, media (image or video) and attachment (all but link), separated by commas.', schema: {type: string}}
        - &from {name: from, in: query, description: The sender., schema: {$ref: '#/components/schemas/UserID'}}
        - &before {name: before, in: query, description: Exclusive., schema: {$ref: '#/components/schemas/Time'}}
        - &after {name: after, in: query, description: Exclusive., schema: {$ref: '#/components/schemas/Time'}}
        - {$ref: '#/components/parameters/Cursor'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/ActingFor'}
      responses: &found
        '200': {description: 'A page. It can be short or empty, so continue until next_cursor is null.', content: {application/json: {schema: {type: object, required: [messages, next_cursor, partial], properties: {messages: {type: array, items: {$ref: '#/components/schemas/Message'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, partial: {type: boolean, description: Some conversations could not be searched.}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/search:
    get:
      operationId: searchMessages
      summary: Searches the messages that the caller can read, newest first. All words must match, the last one as a prefix; quotes make a phrase.
      parameters:
        - {name: query, in: query, description: Required unless from or has is given., schema: {type: string, maxLength: 512}}
        - {name: conversation_id, in: query, schema: {$ref: '#/components/schemas/ID'}}
        - *has
        - *from
        - *before
        - *after
        - {$ref: '#/components/parameters/Cursor'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/ActingFor'}
      responses: *found
  /v1/users/me/annotations/{kind}:
    parameters: [*annotationKind]
    get:
      operationId: listAnnotated
      summary: Lists the messages that the caller has annotated with this kind, newest first. Works without search.enabled.
      parameters:
        - {name: conversation_id, in: query, schema: {$ref: '#/components/schemas/ID'}}
        - {$ref: '#/components/parameters/Cursor'}
        - {$ref: '#/components/parameters/Limit'}
        - {$ref: '#/components/parameters/ActingFor'}
      responses: *found
  /v1/groups:
    post:
      operationId: createGroup
      summary: Creates a group with the caller as its owner, and reports a result for each requested member.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {request_id: {type: string, minLength: 1, maxLength: 64, description: Makes the request idempotent. Reusing it with a different body gets 409.}, encrypted: {type: boolean, description: 'With false, the group is not encrypted by default. An admin can still turn encryption on. true has no effect.'}, external_id: {type: string, minLength: 1, maxLength: 256, description: 'Only for backends: their own key of the group, at most 256 bytes. If a group has it already, that one is returned unchanged, with status 200.'}, extras: {$ref: '#/components/schemas/Extras'}, name: {type: string, minLength: 1}, description: {type: string}, member_ids: {type: array, items: {$ref: '#/components/schemas/UserID'}}, settings: {$ref: '#/components/schemas/GroupSettings'}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses:
        '200': {description: 'A group has this external_id already. The result lists its present members.', content: {application/json: {schema: {$ref: '#/components/schemas/GroupResult'}}}}
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/GroupResult'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/groups/{id}:
    parameters: [{$ref: '#/components/parameters/GroupID'}]
    get:
      operationId: getGroup
      summary: Returns a group with its first 100 members.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: The group, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default: {$ref: '#/components/responses/Refusal'}
    patch:
      operationId: editGroup
      summary: Changes the name, description, picture, extras or settings of a group. Only admins may change settings.
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {name: {type: string, minLength: 1}, description: {type: string}, avatar: {type: [string, 'null'], description: The media_id of an unused upload; empty or null removes the picture.}, extras: {$ref: '#/components/schemas/Extras'}, settings: {$ref: '#/components/schemas/GroupSettings'}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses: &changed
        '200': {description: Done, content: {application/json: {schema: {$ref: '#/components/schemas/GroupResult'}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: deleteGroup
      summary: Makes a group read-only; later sends get 410. Only the owner may do this.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: *changed
  /v1/groups/{id}/members:
    parameters: [{$ref: '#/components/parameters/GroupID'}]
    get:
      operationId: listMembers
      summary: Lists the members of a group.
      parameters: [{$ref: '#/components/parameters/Cursor'}, {$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: A page, content: {application/json: {schema: {type: object, required: [members, next_cursor, has_more], properties: {members: {type: array, items: {$ref: '#/components/schemas/GroupMember'}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, has_more: {type: boolean}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      operationId: addMembers
      summary: Adds members, and reports a result for each. Only an admin can add a user who was removed.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [user_ids], properties: {user_ids: {type: array, items: {$ref: '#/components/schemas/UserID'}}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses: *changed
  /v1/groups/{id}/members/{user}:
    parameters: [{$ref: '#/components/parameters/GroupID'}, {$ref: '#/components/parameters/MemberID'}]
    delete:
      operationId: removeMember
      summary: Removes a member. Only admins may do this, and the owner cannot be removed.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: *changed
  /v1/groups/{id}/members/{user}/role:
    parameters: [{$ref: '#/components/parameters/GroupID'}, {$ref: '#/components/parameters/MemberID'}]
    put:
      operationId: setRole
      summary: Changes a member's role. The owner transfers ownership by setting the role owner, and becomes an admin.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [role], properties: {role: {type: string, enum: [owner, admin, member]}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses: *changed
  /v1/groups/{id}/leave:
    parameters: [{$ref: '#/components/parameters/GroupID'}]
    post:
      operationId: leaveGroup
      summary: Leaves a group.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: *changed
  /v1/groups/{id}/invites:
    parameters: [{$ref: '#/components/parameters/GroupID'}]
    get:
      operationId: listInvites
      summary: Lists the valid invites of a group.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: The valid invites, content: {application/json: {schema: {type: object, required: [invites], properties: {invites: {type: array, items: {$ref: '#/components/schemas/Invite'}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      operationId: createInvite
      summary: Creates an invite. This needs the add_members permission. A group can have 64 valid invites.
      requestBody: {required: false, content: {application/json: {schema: {type: object, properties: {expires_in_ms: {type: integer, minimum: 1000, maximum: 1099511627776}, uses_max: {type: integer, minimum: 1, maximum: 1000000}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {$ref: '#/components/schemas/Invite'}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: revokeInvites
      summary: Revokes one invite, or all of them.
      parameters: [{name: code, in: query, description: The invite to revoke. Defaults to all., schema: {type: string}}, {$ref: '#/components/parameters/ActingFor'}]
      responses: *changed
  /v1/conversations/{id}/encryption:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    get:
      operationId: getEncryption
      summary: Returns a conversation's encryption state. With after, also the next entries of its encryption log.
      parameters: [{name: after, in: query, schema: {type: integer, minimum: 0}}, {name: members, in: query, schema: {type: boolean}}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Encryption'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}/encryption/commits:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    post:
      operationId: commit
      summary: Stores an MLS commit with its welcome and group info. The first one turns encryption on for good. In a group that needs the right to edit its info, unless the group is new and encryption.default is on. A commit for another epoch gets 409 stale_epoch. The body may have 5,000,000 bytes.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [generation, epoch, commit], properties: {generation: {type: integer, minimum: 0}, epoch: {type: integer, minimum: 0, description: 'The epoch that the commit ends. 0 starts the next generation.'}, commit: {$ref: '#/components/schemas/Bytes', description: 'At most 700,000 bytes.'}, welcome: {$ref: '#/components/schemas/Bytes', description: 'Like group_info, at most 1,500,000 bytes.'}, group_info: {$ref: '#/components/schemas/Bytes'}, proofs: {type: string, maxLength: 262144, description: Not read by the server.}, peer_id: {$ref: '#/components/schemas/UserID', description: 'Needed if the direct conversation does not exist yet.'}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [position], properties: {position: {type: integer, minimum: 0}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}/encryption/proofs:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    get:
      operationId: listProofs
      summary: Lists the commits that have proofs, without their MLS messages. Retention keeps those of the current generation.
      parameters: [{name: after, in: query, schema: {type: integer, minimum: 0}}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Encryption'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}/encryption/welcome:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    get:
      operationId: getWelcome
      summary: Returns the MLS welcome of the commit at a position.
      parameters: [{name: position, in: query, required: true, schema: {type: integer, minimum: 0}}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [message, position], properties: {message: {$ref: '#/components/schemas/Bytes'}, position: {type: integer, minimum: 0, description: 'The position of its commit.'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}/encryption/group-info:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    get:
      operationId: getGroupInfo
      summary: Returns the MLS group info of the current epoch, for an external commit.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [message, position], properties: {message: {$ref: '#/components/schemas/Bytes'}, position: {type: integer, minimum: 0, description: 'The position of its commit.'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}/encryption/range:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    get:
      operationId: getMemberRange
      summary: Returns where a member's messages begin, and for the caller also how far it has received them.
      parameters: [{name: user_id, in: query, description: By default the caller., schema: {$ref: '#/components/schemas/UserID'}}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [user_id, first_seq, joined_seq], properties: {user_id: {$ref: '#/components/schemas/UserID'}, first_seq: {$ref: '#/components/schemas/Seq'}, joined_seq: {$ref: '#/components/schemas/Seq'}, delivered_seq: {$ref: '#/components/schemas/Seq'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/conversations/{id}/encryption/notes:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    post:
      operationId: leaveNote
      summary: Leaves a request for message keys, or encrypted keys, for members. Idempotent by id. data has at most 32,768 bytes, and 480,000 for all recipients together. A user holds 1,024 notes, 256 of one sender.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [id, user_ids, data], properties: {id: {$ref: '#/components/schemas/Bytes'}, user_ids: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/UserID'}}, data: {$ref: '#/components/schemas/Bytes'}}}}}}
      responses:
        '200': {description: Lists the members who had room for it., content: {application/json: {schema: {type: object, required: [user_ids], properties: {user_ids: {type: array, items: {$ref: '#/components/schemas/UserID'}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/messages/{id}/encrypted:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    post:
      operationId: changeEncryptedMessage
      summary: Stores an encrypted edit or reaction, under the rules of a plain one. content is an Envelope as JSON text.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [change, content], properties: {change: {type: string, enum: [edit, reaction]}, content: {type: string}, mentions: {type: array, items: {$ref: '#/components/schemas/UserID'}, description: For an edit. Replaces the mentioned users.}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/Update'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/messages/{id}/conversation:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    get:
      operationId: locateMessage
      summary: Returns the ID of a message's conversation. Responds 404 while encryption is not available.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [conversation_id], properties: {conversation_id: {$ref: '#/components/schemas/ID'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/account-key:
    put:
      operationId: setAccountKey
      summary: Publishes the key that certifies the caller's devices. If another key exists and replaces does not name it, responds 409 duplicate_mismatch.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [account_key], properties: {account_key: {$ref: '#/components/schemas/Bytes', description: 'At most 256 bytes.'}, replaces: {$ref: '#/components/schemas/Bytes'}, backup: {$ref: '#/components/schemas/Bytes', description: 'At most 16,384 bytes, returned only to the owner.'}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/KeyListing'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/devices/{id}/key-packages:
    parameters: [{name: id, in: path, required: true, schema: {$ref: '#/components/schemas/DeviceID'}}]
    put:
      operationId: publishKeyPackages
      summary: Publishes a device's signature key and adds MLS key packages. A new signature_key or last_resort discards the older packages; the newest 100 are kept.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [signature_key], properties: {signature_key: {$ref: '#/components/schemas/Bytes', description: 'Like certificate, at most 256 bytes.'}, certificate: {$ref: '#/components/schemas/Bytes'}, temporary: {type: boolean, description: 'The device does not store its keys.'}, lasting: {type: boolean, description: 'The client keeps its keys when its session ends, so they stay published.'}, last_resort: {$ref: '#/components/schemas/Bytes'}, key_packages: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/Bytes', description: 'At most 4,096 bytes.'}}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/KeyListing'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/standby:
    put:
      operationId: publishStandby
      summary: Publishes the keys of the account's standby, which is listed as the signed-out device martlet-standby. Gets 404 without an account key.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [signature_key], properties: {signature_key: {$ref: '#/components/schemas/Bytes', description: 'Like certificate, at most 256 bytes.'}, certificate: {$ref: '#/components/schemas/Bytes'}, last_resort: {$ref: '#/components/schemas/Bytes', description: 'At most 4,096 bytes.'}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {$ref: '#/components/schemas/KeyListing'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/encryption/devices:
    post:
      operationId: listKeys
      summary: Lists users' account keys and devices, and consumes nothing. Unknown users are omitted.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [user_ids], properties: {user_ids: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/UserID'}}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [users], properties: {users: {type: array, items: {$ref: '#/components/schemas/KeyListing'}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/encryption/key-packages:
    post:
      operationId: claimKeyPackages
      summary: Hands out one key package for each device that has any. A one-time package is handed out once; after that, the last-resort one.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [devices], properties: {devices: {type: array, maxItems: 200, items: {type: object, required: [user_id, device_id], properties: {user_id: {$ref: '#/components/schemas/UserID'}, device_id: {$ref: '#/components/schemas/DeviceID'}}}}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [key_packages], properties: {key_packages: {type: array, items: {type: object, required: [user_id, device_id, key_package], properties: {user_id: {$ref: '#/components/schemas/UserID'}, device_id: {$ref: '#/components/schemas/DeviceID'}, key_package: {$ref: '#/components/schemas/Bytes'}}}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/archive:
    post:
      operationId: archive
      summary: Adds opaque records to the caller's archive, which holds 2,010,000. A record with an existing ID is ignored, unless it has `replaces`.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [records], properties: {bulk: {type: boolean, description: 'For message keys. Leaves room for 10,000 other records, and asks for the response with status 200.'}, records: {type: array, maxItems: 200, items: {type: object, required: [id, data], properties: {id: {$ref: '#/components/schemas/Bytes', description: 'At most 64 bytes.'}, data: {$ref: '#/components/schemas/Bytes', description: 'At most 2,048 bytes.'}, replaces: {$ref: '#/components/schemas/Bytes', description: 'Replaces an existing record whose data begins with these bytes, at most 64.'}}}}}}}}}
      responses:
        '200': {description: 'Stored, except where the archive has kept these other records', content: {application/json: {schema: {type: object, required: [records], properties: {records: {type: array, maxItems: 200, items: {type: object, required: [id, data], properties: {id: {$ref: '#/components/schemas/Bytes'}, data: {$ref: '#/components/schemas/Bytes'}}}}}}}}}
        '204': {description: Stored}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/archive/lookup:
    post:
      operationId: lookUpArchive
      summary: Returns those of the records that the caller's archive has.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [ids], properties: {ids: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Bytes'}}}}}}}
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [records], properties: {records: {type: array, maxItems: 200, items: {type: object, required: [id, data], properties: {id: {$ref: '#/components/schemas/Bytes', description: 'At most 64 bytes.'}, data: {$ref: '#/components/schemas/Bytes', description: 'At most 2,048 bytes.'}}}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/archive/delete:
    post:
      operationId: deleteFromArchive
      summary: Deletes those of the records that the caller's archive has.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [ids], properties: {ids: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Bytes'}}}}}}}
      responses:
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/notes:
    get:
      operationId: listNotes
      summary: Lists the notes that wait for the caller, by id. Each has its sender's range at the time.
      parameters: [{name: after, in: query, description: The id of the previous page's last note., schema: {$ref: '#/components/schemas/Bytes'}}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: OK, content: {application/json: {schema: {type: object, required: [notes, has_more], properties: {notes: {type: array, items: {type: object, required: [id, conversation_id, user_id, first_seq, joined_seq, delivered_seq, timestamp, data], properties: {id: {$ref: '#/components/schemas/Bytes'}, conversation_id: {$ref: '#/components/schemas/ID'}, user_id: {$ref: '#/components/schemas/UserID'}, first_seq: {$ref: '#/components/schemas/Seq'}, joined_seq: {$ref: '#/components/schemas/Seq'}, delivered_seq: {$ref: '#/components/schemas/Seq'}, timestamp: {$ref: '#/components/schemas/Time'}, data: {$ref: '#/components/schemas/Bytes'}}}}, has_more: {type: boolean}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/notes/delete:
    post:
      operationId: deleteNotes
      summary: Deletes those of the notes that wait for the caller.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [ids], properties: {ids: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/Bytes'}}}}}}}
      responses:
        '204': {description: Deleted}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/groups/{id}/hooks:
    parameters: [{$ref: '#/components/parameters/GroupID'}]
    get:
      operationId: listHooks
      summary: Lists a group's incoming webhooks, without their URLs. Admins only.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: Oldest first, content: {application/json: {schema: {type: object, required: [hooks], properties: {hooks: {type: array, items: {$ref: '#/components/schemas/Hook'}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      operationId: createHook
      summary: Creates an incoming webhook. Only this response contains its URL. Admins only; a group can have 64.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string, minLength: 1, maxLength: 64}, request_id: {type: string, minLength: 1, maxLength: 64, description: Makes the request idempotent.}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses:
        '201': {description: Created, content: {application/json: {schema: {allOf: [{$ref: '#/components/schemas/Hook'}, {type: object, required: [url], properties: {url: {type: string}}}]}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/groups/{id}/hooks/{hook}:
    parameters: [{$ref: '#/components/parameters/GroupID'}, {name: hook, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}]
    delete:
      operationId: revokeHook
      summary: Revokes an incoming webhook. Its messages stay. Admins only.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '204': {description: Revoked}
        default: {$ref: '#/components/responses/Refusal'}
  /hooks/{key}:
    parameters: [{name: key, in: path, required: true, schema: {type: string}}]
    post:
      operationId: postToHook
      summary: Posts a Slack incoming-webhook payload to the hook's group.
      security: []
      requestBody:
        required: true
        content:
          application/json: {schema: {type: object, properties: {text: {type: string}, attachments: {type: array, items: {type: object}}, blocks: {type: array, items: {type: object}}}}}
          application/x-www-form-urlencoded: {schema: {type: object, properties: {payload: {type: string, description: The same JSON.}}}}
      responses:
        '200': {description: The message is durable, content: {text/plain: {schema: {const: ok}}}}
        default:
          description: A code such as no_text, invalid_payload, no_service, channel_is_archived or rate_limited. The header martlet-error explains it. An oversized body gets the usual JSON error.
          content: {text/plain: {schema: {type: string}}, application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  /v1/groups/{id}/requests:
    parameters: [{$ref: '#/components/parameters/GroupID'}]
    get:
      operationId: listJoinRequests
      summary: Lists the users who are waiting for approval. Admins only.
      parameters: [{$ref: '#/components/parameters/Cursor'}, {$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: A page, content: {application/json: {schema: {type: object, required: [requests, next_cursor, has_more], properties: {requests: {type: array, items: {type: object, required: [user_id, requested_at], properties: {user_id: {$ref: '#/components/schemas/UserID'}, requested_at: {$ref: '#/components/schemas/Time'}}}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, has_more: {type: boolean}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/groups/{id}/requests/{user}/approve:
    parameters: [{$ref: '#/components/parameters/GroupID'}, {$ref: '#/components/parameters/MemberID'}]
    post: {operationId: approveJoin, summary: Approves a join request., parameters: [{$ref: '#/components/parameters/ActingFor'}], responses: *changed}
  /v1/groups/{id}/requests/{user}/reject:
    parameters: [{$ref: '#/components/parameters/GroupID'}, {$ref: '#/components/parameters/MemberID'}]
    post: {operationId: rejectJoin, summary: Rejects a join request., parameters: [{$ref: '#/components/parameters/ActingFor'}], responses: *changed}
  /v1/invites:
    post:
      operationId: inviteFriend
      summary: Creates an invite with which one person can sign up within 7 days. Needs an account, and friend_invites in /v1/server. At most 10 a minute.
      responses:
        '201': {description: The invite, content: {application/json: {schema: {type: object, required: [code, expires_at], properties: {code: {type: string}, expires_at: {$ref: '#/components/schemas/Time'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/previews:
    post:
      operationId: fetchPreview
      summary: Fetches the title, description and picture of a public web page. Returns 404 if there is none, 403 without previews.enabled, and 429 after 20 a minute or 2 at once.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [url], properties: {url: {type: string, maxLength: 2048, description: 'HTTP or HTTPS with the standard port, in ASCII. Remove the fragment first.'}}}}}}
      responses:
        '200': {description: What the page says about itself, content: {application/json: {schema: {type: object, required: [title], properties: {title: {type: string, maxLength: 200}, description: {type: string, maxLength: 300}, image: {type: string, description: 'The picture in base64, up to 2 MiB. The node does not decode it.'}, image_type: {type: string}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/invites/{code}:
    parameters: [{name: code, in: path, required: true, schema: {type: string}}]
    get:
      operationId: describeInvite
      summary: Says who made an invite and for which group, without using it. Returns 404 for an unknown or revoked code, 410 for one that has ended, and 403 if its creator is suspended.
      security: []
      responses:
        '200': {description: The invite, content: {application/json: {schema: {$ref: '#/components/schemas/InviteDetails'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/invites/{code}/join:
    parameters: [{name: code, in: path, required: true, schema: {type: string}}]
    post:
      operationId: joinByInvite
      summary: Joins a group. Returns 202 if an admin must approve, 403 for a removed member, 404 for an unknown or revoked code, and 410 for one that has ended.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': &joined {description: Joined, content: {application/json: {schema: {type: object, required: [group_id, conversation_id, status], properties: {group_id: {$ref: '#/components/schemas/ID'}, conversation_id: {$ref: '#/components/schemas/ID'}, name: {type: string}, seq: {$ref: '#/components/schemas/Seq'}, status: {type: string, enum: [joined, pending]}}}}}}
        '202': *joined
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users:
    get:
      operationId: findPeople
      summary: Searches users by a prefix of their ID or of any word in their name, ignoring case and accents. Exact matches come first. Blocks hide users in both directions.
      parameters:
        - {name: query, in: query, required: true, schema: {type: string, minLength: 1}}
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 100, default: 20}}
        - {$ref: '#/components/parameters/ActingFor'}
      responses: &people
        '200': {description: Profiles, content: {application/json: {schema: {type: object, required: [users], properties: {users: {type: array, items: {$ref: '#/components/schemas/Profile'}}, partial: {type: boolean, description: In a search; some partitions did not respond.}, deleted_user_ids: {type: array, description: The requested users whose accounts were deleted., items: {$ref: '#/components/schemas/UserID'}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/directory:
    get:
      operationId: listPeople
      summary: Lists the first users by name, of those who have a name and whom a search could find, without the caller. Needs accounts.directory.
      parameters:
        - {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 100, default: 50}}
        - {$ref: '#/components/parameters/ActingFor'}
      responses: *people
  /v1/users/query:
    post:
      operationId: getProfiles
      summary: Returns the profiles of the listed users in the same order, omitting unknown users.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [user_ids], properties: {user_ids: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/UserID'}}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses: *people
  /v1/users/{id}:
    parameters: [{$ref: '#/components/parameters/UserID'}]
    get:
      operationId: getProfile
      summary: Returns a user's profile.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: &profile
        '200': {description: The profile, content: {application/json: {schema: {$ref: '#/components/schemas/Profile'}}}}
        default: {$ref: '#/components/responses/Refusal'}
    put:
      operationId: createUser
      summary: Creates a user if it does not exist, and sets its name if one is given. Only a backend may name another user.
      requestBody: {content: {application/json: {schema: {type: object, properties: {name: {type: [string, 'null'], maxLength: 64}}}}}}
      responses:
        '200': {description: The user exists, content: {application/json: {schema: {type: object, required: [user_id], properties: {user_id: {$ref: '#/components/schemas/UserID'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: deleteUser
      summary: Permanently deletes an account and the content of its messages. Only a backend may name another user, or delete at all if self_erase is false in /v1/server.
      parameters: [&keepImports {name: keep_imports, in: query, description: Groups keep the user's messages that have files and a client_message_id that starts with import-., schema: {type: string, enum: ['0', '1', 'true', 'false']}}]
      responses: &erased
        '200': {description: Deleted, content: {application/json: {schema: {type: object, required: [user_id, deleted], properties: {user_id: {$ref: '#/components/schemas/UserID'}, deleted: {type: boolean}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me:
    get:
      operationId: getOwnProfile
      summary: Returns the caller's profile.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: *profile
    patch:
      operationId: setProfile
      summary: Changes the given fields; null removes username, about or avatar. A taken username gets 409 user_exists. If self_rename is false in /v1/server, only a backend may change a name or an existing username. The user's devices and presence subscribers receive a profile frame.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {name: {type: string, minLength: 1, maxLength: 64}, username: {type: [string, 'null'], maxLength: 64}, about: {type: [string, 'null'], maxLength: 140}, avatar: {type: [string, 'null'], description: A media_id., maxLength: 128}}}}}}
      responses: *profile
    delete:
      operationId: deleteMe
      summary: Permanently deletes the caller's account and the content of its messages. If self_erase is false in /v1/server, only a backend may.
      parameters: [{$ref: '#/components/parameters/ActingFor'}, *keepImports]
      responses: *erased
  /v1/users/me/imports:
    get:
      operationId: listImports
      summary: Lists up to 1,000 groups whose other members would lose an imported history if the account were deleted without keep_imports.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: The groups, content: {application/json: {schema: {type: object, required: [groups], properties: {groups: {type: array, items: {type: object, required: [group_id], properties: {group_id: {$ref: '#/components/schemas/ID'}}}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/export:
    get:
      operationId: exportMe
      summary: Exports the user's data as JSON lines of type profile, settings, block, device, signed_out_device, conversation or message. A page ends with a line of type next (with a cursor) or end.
      parameters: [{$ref: '#/components/parameters/Cursor'}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: A page, content: {application/x-ndjson: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/settings:
    get:
      operationId: getSettings
      summary: Returns the user's privacy settings and quiet hours.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: &settings
        '200': {description: The settings, content: {application/json: {schema: {$ref: '#/components/schemas/Settings'}}}}
        default: {$ref: '#/components/responses/Refusal'}
    patch:
      operationId: setSettings
      summary: Changes the given settings. A null quiet_hours disables quiet hours.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/SettingsChange'}}}}
      responses: *settings
  /v1/users/me/blocks:
    get:
      operationId: listBlocks
      summary: Lists blocked users.
      parameters: [{$ref: '#/components/parameters/Cursor'}, {$ref: '#/components/parameters/Limit'}, {$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: A page, content: {application/json: {schema: {type: object, required: [blocks, next_cursor, has_more], properties: {blocks: {type: array, items: {type: object, required: [user_id, blocked_at], properties: {user_id: {$ref: '#/components/schemas/UserID'}, blocked_at: {$ref: '#/components/schemas/Time'}}}}, next_cursor: {$ref: '#/components/schemas/NextCursor'}, has_more: {type: boolean}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/blocks/{id}:
    parameters: [{$ref: '#/components/parameters/UserID'}]
    put:
      operationId: block
      summary: Blocks a user.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: &blocked
        '200': {description: Done, content: {application/json: {schema: {type: object, required: [user_id, blocked], properties: {user_id: {$ref: '#/components/schemas/UserID'}, blocked: {type: boolean}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: unblock
      summary: Unblocks a user.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses: *blocked
  /v1/users/{id}/presence:
    parameters: [{$ref: '#/components/parameters/UserID'}]
    get:
      operationId: presence
      summary: Returns a user's presence. Users who hide it appear offline.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: The presence, content: {application/json: {schema: {$ref: '#/components/schemas/Presence'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/presence:
    post:
      operationId: presences
      summary: Returns the presence of up to 100 users.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [user_ids], properties: {user_ids: {type: array, maxItems: 100, items: {$ref: '#/components/schemas/UserID'}}, sender_id: {$ref: '#/components/schemas/UserID'}}}}}}
      responses:
        '200': {description: One entry per user, content: {application/json: {schema: {type: object, required: [presence], properties: {presence: {type: array, items: {$ref: '#/components/schemas/Presence'}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/{id}/keys:
    parameters: [{$ref: '#/components/parameters/UserID'}]
    get:
      operationId: takeKeys
      summary: Returns a key bundle for each device that has keys. Each one-time prekey is handed out only once.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: Keys per device, content: {application/json: {schema: {type: object, required: [user_id, devices], properties: {user_id: {$ref: '#/components/schemas/UserID'}, devices: {type: array, items: {type: object, required: [device_id, identity_key, signed_prekey], properties: {device_id: {type: string}, identity_key: {type: string}, signed_prekey: {type: object}, one_time_prekey: {type: object, description: Absent if none is available.}}}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/devices:
    get:
      operationId: listDevices
      summary: Lists the user's devices, oldest first.
      parameters: [{$ref: '#/components/parameters/ActingFor'}]
      responses:
        '200': {description: The devices, content: {application/json: {schema: {type: object, required: [devices], properties: {devices: {type: array, items: {$ref: '#/components/schemas/DeviceState'}}, signed_out_devices: {type: array, maxItems: 10, description: 'Lasting devices whose sessions have ended. Absent if there are none.', items: {type: object, required: [device_id, name], properties: {device_id: {$ref: '#/components/schemas/DeviceID'}, name: {type: string}}}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/devices/{id}:
    parameters: [{$ref: '#/components/parameters/DeviceID'}, {$ref: '#/components/parameters/ActingFor'}]
    patch:
      operationId: renameDevice
      summary: Sets a device's name, of at most 128 bytes.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [name], properties: {name: {type: string}}}}}}
      responses: &device
        '200': {description: Done, content: {application/json: {schema: {type: object, required: [device_id], properties: {device_id: {type: string}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: revokeDevice
      summary: Revokes a device and closes its connections within a second. Also removes the keys of a signed-out device. A device that never connected gets 404, but its tokens are still revoked.
      responses: *device
  /v1/users/me/devices/{id}/push:
    parameters: [{$ref: '#/components/parameters/DeviceID'}, {$ref: '#/components/parameters/ActingFor'}]
    put:
      operationId: registerPush
      summary: Registers a device for push notifications.
      description: Any other device with the same token or endpoint, also of another user, loses its registration. After 503, register again.
      requestBody: {required: true, content: {application/json: {schema: {$ref: '#/components/schemas/PushRegistration'}}}}
      responses: *device
    delete: {operationId: unregisterPush, summary: Removes a push registration., responses: *device}
  /v1/users/me/devices/{id}/keys:
    parameters: [{$ref: '#/components/parameters/DeviceID'}, {$ref: '#/components/parameters/ActingFor'}]
    put:
      operationId: uploadKeys
      summary: Uploads public keys. Omitted fields keep their values, unless identity_key changes. One-time prekeys with IDs up to highest_key_id are ignored.
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {identity_key: {type: string}, signed_prekey: {type: object, properties: {key_id: {type: integer}, public_key: {type: string}, signature: {type: string}}}, one_time_prekeys: {type: array, maxItems: 100, items: {type: object, properties: {key_id: {type: integer}, public_key: {type: string}}}}}}}}}
      responses: &stock
        '200': {description: The stored keys, content: {application/json: {schema: {type: object, required: [device_id, one_time_prekeys], properties: {device_id: {type: string}, signed_prekey_id: {type: integer}, one_time_prekeys: {type: integer, minimum: 0}, highest_key_id: {type: integer}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
    get: {operationId: keyStock, summary: Reports how many one-time prekeys remain., responses: *stock}
  /v1/accounts:
    post:
      operationId: signUp
      summary: Creates an account and signs in its first device. Idempotent by request_id for one day. A user_id that is taken, in any letter case, gets 409.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [request_id, name], properties: {request_id: {type: string, minLength: 1, maxLength: 64}, name: {type: string, minLength: 1, maxLength: 64}, user_id: {type: string, pattern: '^[A-Za-z0-9._@-]{1,64}$'}, username: {type: string, description: 'Stored before the 201. Gets 409 if it is taken; then send the same request_id with another one.'}, password: {type: string, maxLength: 1024}, invite: {type: string}, device_name: {type: string}}}}}}
      responses: &signedIn
        '201': {description: Signed in, content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/sessions:
    post:
      operationId: signIn
      summary: Signs in a new device with a password. Either user_id or username holds the user ID or the username; case does not matter.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [password], properties: {user_id: {type: string, maxLength: 256}, username: {type: string, maxLength: 256}, password: {type: string, minLength: 1, maxLength: 1024}, request_id: {type: string, maxLength: 64, description: 'Makes the request idempotent: repeating it returns the same device. Use a new random value for each sign-in.'}, device_name: {type: string}, temporary: {type: boolean, description: 'For a script: the device displaces none of the user''s others, and cannot have encryption keys. Ignored below feature level 9.'}}}}}}
      responses: *signedIn
  /v1/sessions/reset:
    post:
      operationId: useResetLink
      summary: Signs in one device with the code of an operator's reset link. Repeating a request_id returns the same device; any other use gets 410, as does a link from before a password change or a suspension. Also takes the link of an imported person, which gets 403 if the server has single sign-on.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [code], properties: {code: {type: string, maxLength: 256}, request_id: {type: string, maxLength: 64}, device_name: {type: string}}}}}}
      responses: *signedIn
  /v1/sessions/refresh:
    post:
      operationId: refreshSession
      summary: Returns a new token and refresh token. Using an outdated refresh token signs the device out.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [refresh_token], properties: {refresh_token: {type: string}}}}}}
      responses:
        '200': {description: The new tokens, content: {application/json: {schema: {$ref: '#/components/schemas/Session'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/sessions/current:
    delete:
      operationId: signOut
      summary: Signs out the token's device, on all nodes within a second.
      responses: &done
        '204': {description: Done}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/account:
    get:
      operationId: getLogin
      summary: Returns how the caller can sign in. For built-in accounts only.
      responses:
        '200': {description: The account, content: {application/json: {schema: {type: object, required: [user_id, has_password, needs_password, oidc_linked], properties: {user_id: {$ref: '#/components/schemas/UserID'}, device_id: {$ref: '#/components/schemas/DeviceID'}, username: {type: string}, has_password: {type: boolean}, needs_password: {type: boolean, description: A reset link was used and no password has been set since.}, admin: {type: boolean, description: Present for an administrator.}, oidc_linked: {type: boolean}, password_changed: {type: object, required: [timestamp], properties: {timestamp: {$ref: '#/components/schemas/Time'}, device_id: {$ref: '#/components/schemas/DeviceID'}}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/oidc/start:
    get:
      operationId: startSignOn
      summary: Stores the flow in a cookie and redirects the browser to the identity provider. 404 without accounts.oidc.
      security: []
      parameters: [{name: redirect_uri, in: query, description: 'For a native app, which keeps the cookie itself: where it receives the response. 400 unless it is in accounts.oidc.app_redirect_uris.', schema: {type: string, maxLength: 512}}, {name: prompt, in: query, description: 'Makes the provider ask who is signing in, even if the browser has a session there. Send it once anybody has been signed in on the device.', schema: {type: string, enum: [login]}}]
      responses: &redirect
        '303': {description: A redirect}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/oidc/callback:
    get:
      operationId: signOnCallback
      summary: The redirect URI. Passes the provider's response to the web chat in the URL's fragment, or to an app's redirect_uri in the query.
      security: []
      parameters: [{name: code, in: query, schema: {type: string}}, {name: state, in: query, schema: {type: string}}, {name: error, in: query, schema: {type: string}}]
      responses: *redirect
  /v1/oidc/sessions:
    post:
      operationId: finishSignOn
      summary: Signs in a new device with the provider's response and the flow's cookie. Creates the account the first time.
      security: []
      requestBody: &providerResponse {required: true, content: {application/json: {schema: {type: object, required: [state], properties: {code: {type: string, maxLength: 8192}, state: {type: string, maxLength: 256}, error: {type: string, maxLength: 256}, error_description: {type: string, maxLength: 2048}, device_name: {type: string}, welcome: {type: string, maxLength: 256, description: 'For a sign-in: the code of the link of an imported person, whose account gets the identity.'}}}}}}
      responses: *signedIn
  /v1/oidc/link:
    post:
      operationId: linkSignOn
      summary: Links the caller's account to the identity in the provider's response. 409 user_exists if another account has it.
      requestBody: *providerResponse
      responses: *done
  /v1/users/me/password:
    put:
      operationId: setPassword
      summary: Sets or changes the password. Without old, replaces a forgotten one. The user's other devices receive a password_changed frame.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [new], properties: {old: {type: string}, new: {type: string, minLength: 1, maxLength: 1024}}}}}}
      responses: *done
  /v1/sessions/challenge:
    post:
      operationId: createChallenge
      summary: Issues a challenge that is valid for five minutes and signs in one device. With lookup, also names the user of that recovery code, or gets 401. A username serves if the code was never registered. The routes of passkeys and recovery codes take bytes only in base64url without padding.
      security: []
      requestBody: {required: false, content: {application/json: {schema: {type: object, properties: {lookup: {$ref: '#/components/schemas/Bytes', description: '32 bytes, derived from the recovery code.'}, username: {type: string, description: A username or a user ID.}}}}}}
      responses:
        '201': {description: A challenge, content: {application/json: {schema: {type: object, required: [challenge, expires_at], properties: {challenge: {$ref: '#/components/schemas/Bytes'}, expires_at: {$ref: '#/components/schemas/Time'}, user_id: {$ref: '#/components/schemas/UserID'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/sessions/recovery-code:
    post:
      operationId: signInWithRecoveryCode
      summary: Signs in a new device that has signed a challenge with the account key. Rate limited like passwords. A used or expired challenge gets 410.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [user_id, challenge, signature], properties: {user_id: {$ref: '#/components/schemas/UserID'}, challenge: {type: string}, signature: {$ref: '#/components/schemas/Bytes', description: 'SignWithLabel of the challenge, a space and the user ID, labelled "martlet sign-in".'}, device_name: {type: string}}}}}}
      responses: *signedIn
  /v1/sessions/passkey:
    post:
      operationId: signInWithPasskey
      summary: Signs in a new device with a WebAuthn assertion, made with user verification. A used or expired challenge gets 410.
      security: []
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [user_id, passkey_id, client_data, authenticator_data, signature], properties: {user_id: {$ref: '#/components/schemas/UserID', description: The user handle up to its first zero byte.}, passkey_id: {$ref: '#/components/schemas/Bytes', description: 'The credential ID.'}, client_data: {$ref: '#/components/schemas/Bytes', description: 'At most 2,048 bytes.'}, authenticator_data: {$ref: '#/components/schemas/Bytes', description: 'At most 2,048 bytes.'}, signature: {$ref: '#/components/schemas/Bytes', description: 'At most 512 bytes.'}, device_name: {type: string}}}}}}
      responses: *signedIn
  /v1/users/me/recovery-lookup:
    put:
      operationId: setRecoveryLookup
      summary: Lets the recovery code find the caller's account. Gets 409 unless account_key is the present one. For built-in accounts only.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [lookup, account_key], properties: {lookup: {$ref: '#/components/schemas/Bytes', description: '32 bytes, derived from the recovery code.'}, account_key: {$ref: '#/components/schemas/Bytes'}}}}}}
      responses: *done
  /v1/users/me/passkeys:
    get:
      operationId: listPasskeys
      summary: Lists the caller's passkeys, oldest first. For built-in accounts only.
      responses:
        '200': {description: The passkeys, content: {application/json: {schema: {type: object, required: [passkeys], properties: {passkeys: {type: array, items: {$ref: '#/components/schemas/Passkey'}}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      operationId: addPasskey
      summary: Adds a WebAuthn credential, up to 20. It needs a challenge from /v1/sessions/challenge, user verification, attestation none or a packed self attestation, an ES256, EdDSA or RS256 key, and the host of its origin as relying party ID.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [client_data, attestation_object], properties: {client_data: {$ref: '#/components/schemas/Bytes', description: 'At most 2,048 bytes.'}, attestation_object: {$ref: '#/components/schemas/Bytes', description: 'At most 8,192 bytes.'}, name: {type: string, description: As long as a device name.}}}}}}
      responses:
        '201': {description: Added, content: {application/json: {schema: {$ref: '#/components/schemas/Passkey'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/users/me/passkeys/{id}:
    parameters: [{name: id, in: path, required: true, description: The passkey_id., schema: {type: string}}]
    delete:
      operationId: removePasskey
      summary: Removes a passkey, if it exists. Devices that it has signed in stay signed in.
      responses: *done
  /v1/users/me/passkeys/{id}/secret:
    parameters: [{name: id, in: path, required: true, description: The passkey_id., schema: {type: string}}]
    put:
      operationId: sealForPasskey
      summary: Stores the account's secret, encrypted for a passkey. Gets 409 unless account_key is the present one.
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [account_key, sealed_secret], properties: {account_key: {$ref: '#/components/schemas/Bytes'}, sealed_secret: {$ref: '#/components/schemas/Bytes', description: 'At most 256 bytes.'}}}}}}
      responses: *done
  /v1/links:
    post:
      operationId: openLink
      summary: Creates a five-minute code for a new device, to be approved on a signed-in device.
      security: []
      requestBody: {required: false, content: {application/json: {schema: {type: object, properties: {device_name: {type: string}}}}}}
      responses:
        '201': {description: A code, content: {application/json: {schema: {type: object, required: [link_id, code, expires_at], properties: {link_id: {type: string}, code: {type: string}, expires_at: {$ref: '#/components/schemas/Time'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/links/{id}:
    parameters: [{name: id, in: path, required: true, schema: {type: string}}]
    get:
      operationId: readLink
      summary: Waits for approval and returns the new device's session. The session can be fetched again until it is first used.
      security: []
      parameters: [{name: wait_ms, in: query, schema: {type: integer, minimum: 0, maximum: 55000, default: 0}}]
      responses:
        '200': {description: The session or a waiting status, content: {application/json: {schema: {anyOf: [{type: object, required: [status], properties: {status: {const: waiting}}}, {$ref: '#/components/schemas/Session'}]}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/links/{code}/approve:
    parameters: [{name: code, in: path, required: true, schema: {type: string}}]
    post:
      operationId: approveLink
      summary: Signs in the device that shows this code as the caller.
      responses: *done
  /v1/media:
    post:
      operationId: createMedia
      summary: Uploads a file of at most 16 MiB as the raw request body; multipart and compressed bodies get 415. Use tus for larger files or unreliable networks.
      parameters: [{name: name, in: query, schema: {type: string, maxLength: 255}}, {$ref: '#/components/parameters/ActingFor'}]
      requestBody: {required: true, content: {'*/*': {schema: {type: string, format: binary}}}}
      responses: &newMedia
        '201': {description: The file, content: {application/json: {schema: {type: object, required: [media_id, size, content_type], properties: {media_id: {$ref: '#/components/schemas/ID'}, size: {type: integer}, sha256: {type: string}, content_type: {type: string}, name: {type: string}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/media/{id}:
    parameters: [{$ref: '#/components/parameters/MessageID'}, {name: link, in: query, description: The signature of a link; replaces the token., schema: {type: string}}]
    get:
      operationId: readMedia
      summary: Downloads a file. Available to the uploader and to anyone who can see its message or profile.
      parameters: [{name: Range, in: header, schema: {type: string}}]
      responses:
        '200': {description: The whole file, content: {'*/*': {schema: {type: string, format: binary}}}}
        '206': {description: The requested range, content: {'*/*': {schema: {type: string, format: binary}}}}
        '416': {description: The range is outside the file}
        default: {$ref: '#/components/responses/Refusal'}
    head:
      operationId: describeMedia
      summary: Returns the headers of a download.
      responses: {'200': {description: Size and type}, default: {$ref: '#/components/responses/Refusal'}}
  /v1/media/{id}/copy:
    parameters: [{$ref: '#/components/parameters/MessageID'}]
    post:
      operationId: copyMedia
      summary: Returns a new ID for the same data, to forward a file or use it as an avatar.
      responses: *newMedia
  /v1/media/{id}/link:
    parameters: [{$ref: '#/components/parameters/MessageID'}]
    get:
      operationId: linkMedia
      summary: Returns a URL that needs no token. It is valid for six hours, as long as the caller can see the file.
      responses:
        '200': {description: A signed URL, content: {application/json: {schema: {type: object, required: [url, expires_at], properties: {url: {type: string}, expires_at: {$ref: '#/components/schemas/Time'}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/media/uploads:
    post:
      operationId: beginUpload
      summary: Starts a tus 1.0 upload. Supports the extensions creation, creation-with-upload, checksum, expiration and termination.
      parameters: [{name: Upload-Length, in: header, required: true, schema: {type: integer}}, {name: Upload-Metadata, in: header, description: The keys filename and filetype., schema: {type: string}}]
      requestBody: {required: false, content: {application/offset+octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        '201': {description: Created, headers: {Location: {description: Resolve it against the request URL., schema: {type: string}}, Media-Id: {description: Present when the upload is complete., schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/media/uploads/{id}:
    parameters: [{$ref: '#/components/parameters/MessageID'}]
    head:
      operationId: readUpload
      summary: Returns the offset of an upload. Any node can serve this request.
      responses:
        '200': {description: Upload-Offset, headers: {Upload-Offset: {schema: {type: integer}}, Media-Id: {description: Present when the upload is complete., schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refusal'}
    patch:
      operationId: continueUpload
      summary: Appends to an upload.
      parameters: [{name: Upload-Offset, in: header, required: true, schema: {type: integer}}, {name: Upload-Checksum, in: header, description: sha1 or sha256., schema: {type: string}}]
      requestBody: {required: true, content: {application/offset+octet-stream: {schema: {type: string, format: binary}}}}
      responses:
        '204': {description: Durable up to the new Upload-Offset, headers: {Upload-Offset: {schema: {type: integer}}, Media-Id: {description: Present when the upload is complete., schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      operationId: endUpload
      summary: Cancels an upload.
      responses:
        '204': {description: Canceled}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/events:
    get:
      operationId: events
      summary: Streams the WebSocket's frames as server-sent events, with cursors as event IDs. Last-Event-ID overrides cursor. A comment is sent every 10 seconds.
      parameters:
        - {$ref: '#/components/parameters/Device'}
        - {$ref: '#/components/parameters/SyncCursor'}
        - {$ref: '#/components/parameters/Restore'}
        - {$ref: '#/components/parameters/DeviceEvents'}
        - {name: Last-Event-ID, in: header, schema: {type: string}}
      responses:
        '200': {description: 'An event stream. After a temporary refusal, it has only a retry field and ends.', content: {text/event-stream: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/poll:
    get:
      operationId: poll
      summary: Returns missed events at once, or waits up to wait_ms for the next one. Omits welcome, sync_done and cursor frames.
      parameters:
        - {$ref: '#/components/parameters/Device'}
        - {$ref: '#/components/parameters/SyncCursor'}
        - {$ref: '#/components/parameters/Restore'}
        - {$ref: '#/components/parameters/DeviceEvents'}
        - {name: wait_ms, in: query, schema: {type: integer, minimum: 0, maximum: 55000, default: 25000}}
      responses:
        '200': {description: Events in order, content: {application/json: {schema: {type: object, required: [events, cursor], properties: {events: {type: array, items: {type: object, required: [type]}}, cursor: {type: string}}}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /v1/server:
    get:
      operationId: server
      summary: Returns the information that a client needs before sign-in.
      security: []
      responses:
        '200': {description: The server, content: {application/json: {schema: {$ref: '#/components/schemas/Server'}}}}
  /v1/openapi.yaml:
    get:
      operationId: openapi
      summary: Returns this document.
      security: []
      responses: &document
        '200': {description: A document, content: {application/yaml: {schema: {type: [object, string]}}}}
  /v1/asyncapi.yaml:
    get: {operationId: asyncapi, summary: Returns the AsyncAPI document for the WebSocket., security: [], responses: *document}
components:
  securitySchemes:
    token: {type: http, scheme: bearer, bearerFormat: JWT}
  parameters:
    MessageID: {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}
    ConversationID: {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}
    GroupID: {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/ID'}}
    UserID: {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/UserID'}}
    MemberID: {name: user, in: path, required: true, schema: {$ref: '#/components/schemas/UserID'}}
    DeviceID: {name: id, in: path, required: true, schema: {$ref: '#/components/schemas/DeviceID'}}
    Device: {name: device, in: query, description: Required unless the token has a device claim., schema: {$ref: '#/components/schemas/DeviceID'}}
    Cursor: {name: cursor, in: query, description: The next_cursor of the previous page., schema: {type: string}}
    DeviceEvents: {name: device_events, in: query, description: 'With 1, the server sends devices_changed and key_note frames.', schema: {type: integer}}
    SyncCursor: {name: cursor, in: query, description: The position from which to resume., schema: {type: string}}
    Restore: {name: restore, in: query, description: Used without a cursor. The highest restore number (the lowest 14 bits) among the message IDs that the client has., schema: {type: integer, minimum: 0, maximum: 16383}}
    Limit: {name: limit, in: query, schema: {type: integer, minimum: 1, maximum: 100}}
    ActingFor: {name: sender_id, in: query, description: The user for whom a backend acts., schema: {$ref: '#/components/schemas/UserID'}}
  responses:
    Refusal:
      description: An error. With status 504, the request may have succeeded.
      content: {application/json: {schema: {$ref: '#/components/schemas/Error'}}}
  schemas:
    ID: {type: string, pattern: '^[0-9a-fA-F]{8}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{4}-[0-9a-fA-F]{12}$'}
    UserID: {type: string, pattern: '^[A-Za-z0-9._@|+:=''~-]{1,64}$'}
    Time: {type: integer, description: Milliseconds since the Unix epoch.}
    Seq: {type: integer, minimum: 0}
    CallID: {type: string, pattern: '^[A-Za-z0-9_-]{1,64}$'}
    CallSeat: {type: object, required: [user_id, device_id, session_id, video, hello], properties: {user_id: {$ref: '#/components/schemas/UserID'}, device_id: {type: string}, session_id: {$ref: '#/components/schemas/CallID'}, video: {type: boolean}, hello: {type: string}}}
    Envelope:
      type: object
      description: As JSON text, the content of an encrypted message or edit, the emoji of an encrypted reaction, and the value of an encrypted annotation. Bytes are base64url.
      required: [generation, epoch, body]
      properties:
        generation: {type: integer}
        epoch: {type: integer, description: Another generation or epoch than the current one gets 409 stale_epoch.}
        member_epoch: {type: integer, description: Required when sending. An outdated value gets 409 stale_devices.}
        position: {type: integer, description: Added by the server. The place of message in the encryption log.}
        message: {type: string, description: 'An MLS application message of at most 4,096 bytes. Required when sending; omitted in received edits, reactions and annotations.'}
        body: {type: string, description: The encrypted body. At most 256 bytes for a reaction and 1024 for an annotation.}
    MessageType: {type: string, enum: [text, image, video, audio, file, location, contact, custom, encrypted]}
    Update:
      type: object
      required: [conversation_id, message_id, seq, change, user_id, timestamp]
      properties:
        conversation_id: {$ref: '#/components/schemas/ID'}
        message_id: {$ref: '#/components/schemas/ID'}
        seq: {$ref: '#/components/schemas/Seq'}
        change: {type: string, enum: [edited, deleted, reaction, pinned, unpinned]}
        content: {type: string}
        mentions: {type: array, items: {$ref: '#/components/schemas/UserID'}, description: Whom an edited message mentions. Missing if no edit has changed that.}
        edited_at: {$ref: '#/components/schemas/Time'}
        emoji: {type: [string, 'null']}
        author_id: {type: string, description: 'The sender of the message. Only in a new reaction that is delivered live, not by a catch-up.'}
        for: {type: string, enum: [everyone, me]}
        expired: {type: boolean}
        user_id: {$ref: '#/components/schemas/UserID'}
        timestamp: {$ref: '#/components/schemas/Time'}
    Extras: {type: object, additionalProperties: true, description: 'Data that the server does not interpret, at most 16,384 bytes as compact JSON and 8 levels deep. Edits keep it. Not for encrypted messages.'}
    AnnotationKind: {type: string, pattern: '^[a-z0-9._-]{1,32}$', description: Only its owner sees a kind that starts with private and a dot.}
    Annotation:
      type: object
      required: [user_id, kind, value, order, timestamp]
      properties:
        user_id: {$ref: '#/components/schemas/UserID'}
        kind: {$ref: '#/components/schemas/AnnotationKind'}
        value: {type: [string, 'null'], description: Null if it was removed. Messages do not list those.}
        encrypted: {const: true, description: The value is an Envelope as JSON text.}
        closes: {$ref: '#/components/schemas/AnnotationKind'}
        order: {type: integer, minimum: 0, description: Later writes have higher numbers. The shared annotations of a message count together.}
        timestamp: {$ref: '#/components/schemas/Time'}
    AnnotationChange:
      allOf:
        - {type: object, required: [conversation_id, message_id, seq], properties: {conversation_id: {$ref: '#/components/schemas/ID'}, message_id: {$ref: '#/components/schemas/ID'}, seq: {$ref: '#/components/schemas/Seq'}}}
        - {$ref: '#/components/schemas/Annotation'}
    Message:
      type: object
      required: [conversation_id, message_id, seq, sender_id, recipient_id, recipient_type, message_type, timestamp]
      properties:
        conversation_id: {$ref: '#/components/schemas/ID'}
        message_id: {$ref: '#/components/schemas/ID'}
        seq: {$ref: '#/components/schemas/Seq'}
        sender_id: {$ref: '#/components/schemas/UserID'}
        bot: {const: true, description: The sender is a bot account or an incoming webhook.}
        recipient_id: {type: string}
        recipient_type: {type: string, enum: [user, group]}
        message_type: {type: string, enum: [text, image, video, audio, file, location, contact, custom, encrypted, system]}
        content: {type: string}
        timestamp: {$ref: '#/components/schemas/Time'}
        client_timestamp: {$ref: '#/components/schemas/Time'}
        client_message_id: {type: string}
        reply_to: {$ref: '#/components/schemas/ID'}
        mentions: {type: array, items: {$ref: '#/components/schemas/UserID'}}
        media: {type: array, maxItems: 10, description: IDs of uploaded files., items: {$ref: '#/components/schemas/ID'}}
        expires_in_ms: {type: integer}
        forwarded: {type: boolean}
        extras: {$ref: '#/components/schemas/Extras'}
        annotations: {type: array, description: 'The shared ones by order, then the reader''s private ones.', items: {$ref: '#/components/schemas/Annotation'}}
        edited_at: {$ref: '#/components/schemas/Time'}
        deleted: {type: boolean}
        pinned: {type: boolean}
        content_hash: {type: string, description: Present with proof; so are previous_chain and chain.}
        previous_chain: {type: string}
        chain: {type: string}
        reactions: {type: array, items: {type: object, required: [emoji, user_ids], properties: {emoji: {type: string}, user_ids: {type: array, items: {$ref: '#/components/schemas/UserID'}}}}}
    DeviceID: {type: string, pattern: '^[A-Za-z0-9._@-]{1,64}$'}
    NextCursor: {type: [string, 'null'], pattern: '^[A-Za-z0-9_-]+$'}
    Send:
      type: object
      required: [client_message_id, recipient_id, recipient_type, message_type, content]
      properties:
        client_message_id: {type: string, minLength: 1, maxLength: 64}
        recipient_id: {type: string}
        recipient_type: {type: string, enum: [user, group]}
        message_type: {$ref: '#/components/schemas/MessageType'}
        content: {type: string, minLength: 1, maxLength: 65536}
        timestamp: {$ref: '#/components/schemas/Time'}
        reply_to: {$ref: '#/components/schemas/ID'}
        mentions: {type: array, items: {$ref: '#/components/schemas/UserID'}}
        media: {type: array, maxItems: 10, description: IDs of uploaded files., items: {$ref: '#/components/schemas/ID'}}
        expires_in_ms: {type: integer, minimum: 1}
        forwarded: {type: boolean, description: Marks the message as a copy of another one.}
        extras: {$ref: '#/components/schemas/Extras'}
        recipient_devices: {type: array, description: The devices for which a direct message was encrypted. A stale list gets 409 stale_devices., items: {$ref: '#/components/schemas/DeviceID'}}
        ref: {type: string}
        sender_id: {$ref: '#/components/schemas/UserID'}
    Sent:
      type: object
      required: [type, client_message_id, message_id, conversation_id, seq, timestamp]
      properties:
        type: {const: sent}
        ref: {type: string}
        client_message_id: {type: string}
        message_id: {$ref: '#/components/schemas/ID'}
        conversation_id: {$ref: '#/components/schemas/ID'}
        seq: {$ref: '#/components/schemas/Seq'}
        timestamp: {$ref: '#/components/schemas/Time'}
        duplicate: {type: boolean}
    Info:
      type: object
      required: [message_id, members]
      properties:
        message_id: {$ref: '#/components/schemas/ID'}
        members: {type: array, items: {type: object, required: [user_id], properties: {user_id: {$ref: '#/components/schemas/UserID'}, delivered_at: {$ref: '#/components/schemas/Time'}, read_at: {$ref: '#/components/schemas/Time'}, left_at: {$ref: '#/components/schemas/Time'}}}}
        status: {type: string, enum: [sent, delivered, read], description: The state that all members have reached.}
        delivered_count: {type: integer}
        read_count: {type: integer}
    Error:
      type: object
      required: [error]
      properties:
        error:
          type: object
          required: [code, message]
          properties:
            code: {type: string, enum: [invalid_request, message_too_long, bad_cursor, missing_field, unauthenticated, wrong_credentials, forbidden, blocked, not_member, group_send_restricted, sender_mismatch, sign_up_closed, not_found, recipient_unknown, media_unknown, duplicate_mismatch, stale_devices, user_exists, pins_full, gone, frame_too_large, media_too_large, rate_limited, unavailable, overloaded, draining, unknown, storage_full, suspended, stale_epoch, encryption_required, annotations_full, annotation_closed, call_full, call_ended, call_active, call_answered]}
            message: {type: string}
            retry_after_ms: {type: integer, minimum: 0}
            field: {type: string}
            min: {type: integer}
            max: {type: integer}
            reason: {type: string, description: 'A refused refresh has revoked (somebody removed the device) or token_reused (this request has ended the session). With forbidden, bot_loop means that bots kept answering each other. Single sign-on uses authentication_expired (start again, once), access_denied, login_required (sign out at the provider first) and email_unverified (an imported person needs their link).'}
            missing: {type: array, description: With stale_devices., items: {type: string}}
            extra: {type: array, description: With stale_devices., items: {type: string}}
    Conversation:
      type: object
      required: [conversation_id, kind, title, last_seq, last_message_at, last_message_preview, unread_count, pinned, archived]
      properties:
        conversation_id: {$ref: '#/components/schemas/ID'}
        kind: {type: string, enum: [direct, group]}
        title: {type: string}
        peer_id: {$ref: '#/components/schemas/UserID'}
        avatar: {type: string, description: The media_id of a group's picture.}
        blocked: {type: boolean, description: One of the two users has blocked the other. Omitted in lists.}
        last_seq: {$ref: '#/components/schemas/Seq'}
        last_message_at: {$ref: '#/components/schemas/Time'}
        last_message_preview: {type: string}
        unread_count: {type: integer, minimum: 0}
        marked_unread: {type: boolean}
        muted_until: {$ref: '#/components/schemas/Time'}
        pinned: {type: boolean}
        archived: {type: boolean}
        cleared_seq: {$ref: '#/components/schemas/Seq'}
        deleted: {type: boolean}
        encrypted: {type: boolean, description: Present if the conversation is end-to-end encrypted.}
        disappearing_ms: {type: integer, minimum: 0, description: Lifetime of new messages; 0 means unlimited. Omitted in lists.}
        pins: {type: array, maxItems: 3, items: {$ref: '#/components/schemas/ID'}, description: The pinned messages. Omitted in lists.}
        partial: {const: true, description: 'The peer''s name could not be read, so title is the user ID. All other fields are right. Omitted in lists.'}
    Bytes: {type: string, minLength: 1, description: Base64. Responses use the URL alphabet without padding.}
    KeyListing: {type: object, required: [user_id, devices], properties: {user_id: {$ref: '#/components/schemas/UserID'}, account_key: {$ref: '#/components/schemas/Bytes'}, backup: {$ref: '#/components/schemas/Bytes'}, devices: {type: array, items: {type: object, required: [device_id], properties: {device_id: {$ref: '#/components/schemas/DeviceID'}, signed_out: {type: boolean, description: 'The session has ended, but the device keeps its keys. Listed after the signed-in devices.'}, lasting: {type: boolean, description: 'Only the owner receives it.'}, signature_key: {$ref: '#/components/schemas/Bytes', description: 'Absent for a client without MLS.'}, certificate: {$ref: '#/components/schemas/Bytes'}, temporary: {type: boolean}, key_packages: {type: integer, minimum: 0, description: 'Only for the owner.'}}}}}}
    Encryption:
      type: object
      required: [encrypted, generation, epoch, position, entries, has_more]
      properties:
        encrypted: {type: boolean}
        since_seq: {type: integer, minimum: 0, description: 'The system message that turned encryption on.'}
        last_seq: {type: integer, minimum: 0}
        generation: {type: integer, minimum: 0}
        epoch: {type: integer, minimum: 0, description: '0 if the next commit must start a generation.'}
        position: {type: integer, minimum: 0, description: 'The last entry of the log.'}
        gone_up_to: {type: integer, minimum: 0, description: 'Retention has removed the entries up to this position.'}
        keys_gone_up_to: {type: integer, minimum: 0, description: 'Retention has removed the application entries up to this position, and all that their keys open. If absent, it is gone_up_to.'}
        member_epoch: {type: integer, minimum: 0}
        disappearing_ms: {type: integer, minimum: 0}
        active: {type: boolean, description: 'The caller is a member, and the conversation is not closed.'}
        new: {type: boolean, description: 'No user has sent a message yet, and the group was not created with encrypted set to false.'}
        hooks: {type: boolean, description: 'Webhooks prevent encryption.'}
        member_ids: {type: array, items: {$ref: '#/components/schemas/UserID'}}
        entries: {type: array, maxItems: 500, items: {type: object, required: [position, kind, generation, epoch], properties: {position: {type: integer, minimum: 0}, kind: {type: string, enum: [commit, application]}, generation: {type: integer, minimum: 0}, epoch: {type: integer, minimum: 0}, after_seq: {type: integer, minimum: 0}, timestamp: {$ref: '#/components/schemas/Time'}, message: {$ref: '#/components/schemas/Bytes'}, proofs: {type: string}, welcome: {type: boolean}}}}
        has_more: {type: boolean}
    Role: {type: string, enum: [owner, admin, member]}
    GroupSettings:
      type: object
      properties:
        send: {$ref: '#/components/schemas/GroupAudience', description: Who may send. Defaults to all.}
        edit_info: {$ref: '#/components/schemas/GroupAudience', description: Who may change the name or description and pin messages. Defaults to admins.}
        add_members: {$ref: '#/components/schemas/GroupAudience', description: Who may add members and create invites. Defaults to admins.}
        approve_joins: {type: boolean}
        history: {type: string, enum: [none, last, all], description: The earlier messages that new members can read. Defaults to none.}
        history_last: {type: integer, minimum: 1, maximum: 1000000, description: The number of earlier messages shown when history is last.}
    GroupAudience: {type: string, enum: [all, admins]}
    GroupMember: {type: object, required: [user_id, role, joined_seq], properties: {user_id: {$ref: '#/components/schemas/UserID'}, role: {$ref: '#/components/schemas/Role'}, joined_seq: {$ref: '#/components/schemas/Seq'}}}
    GroupResult:
      type: object
      required: [group_id, conversation_id, name, seq]
      properties:
        group_id: {$ref: '#/components/schemas/ID'}
        conversation_id: {$ref: '#/components/schemas/ID'}
        name: {type: string}
        seq: {$ref: '#/components/schemas/Seq'}
        members: {type: array, items: {type: object, required: [user_id, result], properties: {user_id: {$ref: '#/components/schemas/UserID'}, result: {type: string, enum: [added, already, not_found, blocked, invite_needed]}}}}
    Group:
      type: object
      required: [group_id, conversation_id, name, description, settings, seq, member_count, role, creator_id, created_at, deleted, members, next_cursor]
      properties:
        external_id: {type: string}
        extras: {$ref: '#/components/schemas/Extras'}
        group_id: {$ref: '#/components/schemas/ID'}
        conversation_id: {$ref: '#/components/schemas/ID'}
        name: {type: string}
        description: {type: string}
        avatar: {type: string, description: The media_id of the group's picture.}
        settings: {$ref: '#/components/schemas/GroupSettings'}
        seq: {$ref: '#/components/schemas/Seq'}
        member_count: {type: integer, minimum: 0}
        role: {$ref: '#/components/schemas/Role'}
        creator_id: {$ref: '#/components/schemas/UserID'}
        created_at: {$ref: '#/components/schemas/Time'}
        deleted: {type: boolean}
        members: {type: array, description: The first page of the member list., items: {$ref: '#/components/schemas/GroupMember'}}
        next_cursor: {$ref: '#/components/schemas/NextCursor'}
    Invite:
      type: object
      required: [code, group_id, creator_id, created_at, uses]
      properties:
        code: {type: string}
        group_id: {$ref: '#/components/schemas/ID'}
        creator_id: {$ref: '#/components/schemas/UserID'}
        created_at: {$ref: '#/components/schemas/Time'}
        expires_at: {$ref: '#/components/schemas/Time'}
        uses_max: {type: integer, minimum: 1}
        uses: {type: integer, minimum: 0}
    Hook:
      type: object
      required: [hook_id, name, sender_id, created_by, created_at]
      properties:
        hook_id: {$ref: '#/components/schemas/ID'}
        name: {type: string}
        sender_id: {$ref: '#/components/schemas/UserID'}
        created_by: {$ref: '#/components/schemas/UserID'}
        created_at: {$ref: '#/components/schemas/Time'}
    Profile:
      type: object
      required: [user_id, name, version]
      properties:
        user_id: {$ref: '#/components/schemas/UserID'}
        name: {type: string, description: Defaults to the user ID.}
        username: {type: string}
        bot: {const: true, description: The profile of a bot account or an incoming webhook.}
        about: {type: string}
        avatar: {type: string, description: A media_id.}
        version: {type: integer, minimum: 0}
    InviteDetails:
      type: object
      description: Empty for the operator's invites.
      properties:
        inviter_name: {type: string}
        group_name: {type: string}
        admin: {type: boolean, description: Whoever signs up with it becomes an administrator.}
    Server:
      type: object
      required: [name, version, sign_up, nodes, limits]
      properties:
        name: {type: string}
        title: {type: string, description: The value of server.title.}
        logo_url: {type: string, description: Present if server.logo_file is set.}
        version: {type: string}
        sign_up: {type: string, enum: ['off', invite, open]}
        search: {type: boolean, description: Whether message search is on.}
        calls: {type: object, description: Present if calls are on., required: [seats_max, relay], properties: {seats_max: {type: integer}, relay: {type: boolean, description: Whether a TURN server is configured.}}}
        previews: {type: boolean, description: Present if link previews are on.}
        directory: {type: boolean, description: Present if users can list and search each other.}
        friend_invites: {type: boolean, description: Present if users can invite people outside a group.}
        self_rename: {type: boolean, description: Present and false if users cannot change their name or an existing username.}
        rehearsal: {type: boolean, description: Present if this server is a test copy that sends no notifications. Tell the user.}
        self_erase: {type: boolean, description: Present and false if users cannot delete their own account.}
        encryption: {type: object, properties: {default: {type: boolean, description: The value of encryption.default.}}}
        nodes: {type: array, description: Every node that accepts clients., items: {type: string}}
        oidc: {type: object, description: Present if single sign-on is configured., required: [url], properties: {url: {type: string, description: Where a browser starts.}, label: {type: string}}}
        webpush_key: {type: string, description: The applicationServerKey of a Web Push subscription.}
        limits: {type: object, additionalProperties: {type: integer}}
    Settings:
      type: object
      required: [last_seen, online, read_receipts, group_add, quiet_hours]
      properties:
        last_seen: {$ref: '#/components/schemas/Audience'}
        online: {$ref: '#/components/schemas/Audience'}
        group_add: {$ref: '#/components/schemas/Audience'}
        read_receipts: {type: boolean}
        quiet_hours: {type: [object, 'null'], required: [start, end, time_zone], properties: {start: {type: string}, end: {type: string}, time_zone: {type: string}}}
    SettingsChange:
      type: object
      properties:
        last_seen: {$ref: '#/components/schemas/Audience'}
        online: {$ref: '#/components/schemas/Audience'}
        group_add: {$ref: '#/components/schemas/Audience'}
        read_receipts: {type: boolean}
        quiet_hours: {type: [object, 'null'], required: [start, end, time_zone], properties: {start: {type: string, pattern: '^[0-2][0-9]:[0-5][0-9]$'}, end: {type: string, pattern: '^[0-2][0-9]:[0-5][0-9]$'}, time_zone: {type: string, examples: [Europe/Berlin]}}}
    Audience: {type: string, enum: [everyone, contacts, nobody], description: Contacts are users with whom a direct conversation exists.}
    Presence:
      type: object
      required: [user_id, status]
      properties:
        user_id: {$ref: '#/components/schemas/UserID'}
        status: {type: string, enum: [online, offline]}
        last_seen: {$ref: '#/components/schemas/Time'}
    DeviceState:
      type: object
      required: [device_id, name, created_at, last_active_at, connected]
      properties:
        device_id: {type: string}
        name: {type: string}
        created_at: {$ref: '#/components/schemas/Time'}
        last_active_at: {$ref: '#/components/schemas/Time'}
        connected: {type: boolean}
        node_id: {$ref: '#/components/schemas/ID'}
        current: {type: boolean, description: True for the device that the token names.}
        push: {type: object, required: [provider], properties: {provider: {type: string}, content: {type: string}, data_only: {type: boolean}, registered_at: {$ref: '#/components/schemas/Time'}}}
        one_time_prekeys: {type: integer, minimum: 0}
    PushRegistration:
      type: object
      required: [provider]
      properties:
        provider: {type: string, enum: [apns, fcm, webpush, webhook]}
        content: {type: string, enum: [full, sender, silent]}
        token: {type: string, description: For apns and fcm.}
        data_only: {type: boolean, description: "For fcm. Sends data messages at high priority, which the app displays itself."}
        topic: {type: string}
        environment: {type: string, enum: [production, sandbox]}
        endpoint: {type: string, description: For webpush.}
        keys: {type: object, properties: {p256dh: {type: string}, auth: {type: string}}}
        url: {type: string, description: For webhook.}
        secret: {type: string}
    Passkey:
      type: object
      required: [passkey_id, name, origin, created_at, unlocks]
      properties:
        passkey_id: {$ref: '#/components/schemas/Bytes'}
        name: {type: string}
        origin: {type: string, description: Of the page that created it.}
        created_at: {$ref: '#/components/schemas/Time'}
        used_at: {$ref: '#/components/schemas/Time'}
        unlocks: {type: boolean, description: Whether sealed_secret is the account's present secret.}
        sealed_secret: {$ref: '#/components/schemas/Bytes'}
    Session:
      type: object
      required: [user_id, device_id, token, expires_at, refresh_token]
      properties:
        user_id: {$ref: '#/components/schemas/UserID'}
        device_id: {$ref: '#/components/schemas/DeviceID'}
        token: {type: string}
        expires_at: {$ref: '#/components/schemas/Time'}
        refresh_token: {type: string}
