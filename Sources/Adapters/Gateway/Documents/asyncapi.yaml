asyncapi: 3.0.0
info:
  title: Martlet
  version: "1"
  license: {name: Apache-2.0}
  description: >-
    The WebSocket API of Martlet. Each text frame holds one JSON object. The server copies the `ref` of a request to its
    response. It sends `welcome`, then missed events, then `sync_done`, then live events. Close codes: 4000 draining,
    4001 replaced, 4002 token expired, 4003 signed out (reason revoked, session_ended or suspended),
    4008 rate limit abuse, 4009 protocol violation, 4010 slow consumer,
    1001 large frames too slow or too many, 1008 authenticate refused, 1009 frame too large. The same events are available as server-sent events
    (/v1/events) and by long polling (/v1/poll).
    Under overload, a request gets the error overloaded, or unknown if it may have been carried out. After such a send,
    the connection's later sends to that conversation get overloaded too, until the refused ones have been repeated with
    their client_message_id, oldest first. This ends when the oldest has not been repeated for ten seconds.
channels:
  ws:
    address: /v1/ws
    description: The device parameter is required unless the token has a device claim. A client that cannot set the Authorization header passes auth=frame, and sends authenticate first.
      access_token works too, but proxies may log it.
    bindings: {ws: {method: GET, query: {type: object, properties: {device: {type: string}, cursor: {type: string}, restore: {type: integer, minimum: 0, maximum: 16383, description: 'Used without a cursor. The highest restore number (the lowest 14 bits) among the message IDs that the client has.'}, device_events: {type: integer, enum: [0, 1], description: 'With 1, the server sends devices_changed and key_note frames.'}, auth: {enum: [frame], description: 'The token comes in the first frame.'}, access_token: {type: string}}}}}
    messages:
      authenticate: {$ref: '#/components/messages/authenticate'}
      send: {$ref: '#/components/messages/send'}
      clientStatus: {$ref: '#/components/messages/clientStatus'}
      ping: {$ref: '#/components/messages/ping'}
      presenceSubscribe: {$ref: '#/components/messages/presenceSubscribe'}
      presenceUnsubscribe: {$ref: '#/components/messages/presenceUnsubscribe'}
      clientTyping: {$ref: '#/components/messages/clientTyping'}
      history: {$ref: '#/components/messages/history'}
      confirm: {$ref: '#/components/messages/confirm'}
      away: {$ref: '#/components/messages/away'}
      active: {$ref: '#/components/messages/active'}
      callJoin: {$ref: '#/components/messages/callJoin'}
      callLeave: {$ref: '#/components/messages/callLeave'}
      callAlive: {$ref: '#/components/messages/callAlive'}
      callDecline: {$ref: '#/components/messages/callDecline'}
      clientCallSignal: {$ref: '#/components/messages/clientCallSignal'}
      callGet: {$ref: '#/components/messages/callGet'}
      welcome: {$ref: '#/components/messages/welcome'}
      sent: {$ref: '#/components/messages/sent'}
      ok: {$ref: '#/components/messages/ok'}
      pong: {$ref: '#/components/messages/pong'}
      message: {$ref: '#/components/messages/message'}
      status: {$ref: '#/components/messages/status'}
      receipts: {$ref: '#/components/messages/receipts'}
      presence: {$ref: '#/components/messages/presence'}
      typing: {$ref: '#/components/messages/typing'}
      call: {$ref: '#/components/messages/call'}
      callSignal: {$ref: '#/components/messages/callSignal'}
      group: {$ref: '#/components/messages/group'}
      update: {$ref: '#/components/messages/update'}
      annotation: {$ref: '#/components/messages/annotation'}
      conversation: {$ref: '#/components/messages/conversation'}
      profile: {$ref: '#/components/messages/profile'}
      passwordChanged: {$ref: '#/components/messages/passwordChanged'}
      devicesChanged: {$ref: '#/components/messages/devicesChanged'}
      keyNote: {$ref: '#/components/messages/keyNote'}
      historyPage: {$ref: '#/components/messages/historyPage'}
      syncDone: {$ref: '#/components/messages/syncDone'}
      cursor: {$ref: '#/components/messages/cursor'}
      draining: {$ref: '#/components/messages/draining'}
      gone: {$ref: '#/components/messages/gone'}
      restored: {$ref: '#/components/messages/restored'}
      resync: {$ref: '#/components/messages/resync'}
      error: {$ref: '#/components/messages/error'}
operations:
  write:
    action: receive
    channel: {$ref: '#/channels/ws'}
    messages: [{$ref: '#/channels/ws/messages/authenticate'}, {$ref: '#/channels/ws/messages/send'}, {$ref: '#/channels/ws/messages/clientStatus'}, {$ref: '#/channels/ws/messages/ping'}, {$ref: '#/channels/ws/messages/presenceSubscribe'}, {$ref: '#/channels/ws/messages/presenceUnsubscribe'}, {$ref: '#/channels/ws/messages/clientTyping'}, {$ref: '#/channels/ws/messages/history'}, {$ref: '#/channels/ws/messages/confirm'}, {$ref: '#/channels/ws/messages/away'}, {$ref: '#/channels/ws/messages/active'}, {$ref: '#/channels/ws/messages/callJoin'}, {$ref: '#/channels/ws/messages/callLeave'}, {$ref: '#/channels/ws/messages/callAlive'}, {$ref: '#/channels/ws/messages/callDecline'}, {$ref: '#/channels/ws/messages/clientCallSignal'}, {$ref: '#/channels/ws/messages/callGet'}]
  read:
    action: send
    channel: {$ref: '#/channels/ws'}
    messages: [{$ref: '#/channels/ws/messages/welcome'}, {$ref: '#/channels/ws/messages/sent'}, {$ref: '#/channels/ws/messages/ok'}, {$ref: '#/channels/ws/messages/pong'}, {$ref: '#/channels/ws/messages/message'}, {$ref: '#/channels/ws/messages/status'}, {$ref: '#/channels/ws/messages/receipts'}, {$ref: '#/channels/ws/messages/presence'}, {$ref: '#/channels/ws/messages/typing'}, {$ref: '#/channels/ws/messages/call'}, {$ref: '#/channels/ws/messages/callSignal'}, {$ref: '#/channels/ws/messages/group'}, {$ref: '#/channels/ws/messages/update'}, {$ref: '#/channels/ws/messages/annotation'}, {$ref: '#/channels/ws/messages/conversation'}, {$ref: '#/channels/ws/messages/profile'}, {$ref: '#/channels/ws/messages/passwordChanged'}, {$ref: '#/channels/ws/messages/devicesChanged'}, {$ref: '#/channels/ws/messages/keyNote'}, {$ref: '#/channels/ws/messages/historyPage'}, {$ref: '#/channels/ws/messages/syncDone'}, {$ref: '#/channels/ws/messages/cursor'}, {$ref: '#/channels/ws/messages/draining'}, {$ref: '#/channels/ws/messages/gone'}, {$ref: '#/channels/ws/messages/restored'}, {$ref: '#/channels/ws/messages/resync'}, {$ref: '#/channels/ws/messages/error'}]
components:
  messages:
    authenticate: {summary: 'The first frame of a connection with auth=frame. It has the size and time limits of request headers. The response is welcome, or error and close code 1008.', payload: {type: object, required: [type, token], properties: {type: {const: authenticate}, token: {type: string}}}}
    send: {summary: 'Sends a message. The response is sent or error.', payload: {type: object, required: [type, client_message_id, recipient_id, recipient_type, message_type, content], properties: {type: {const: send}, ref: {type: string}, client_message_id: {type: string, minLength: 1, maxLength: 64}, recipient_id: {type: string}, recipient_type: {enum: [user, group]}, message_type: {$ref: '#/components/schemas/MessageType'}, content: {type: string, maxLength: 65536}, timestamp: {$ref: '#/components/schemas/Time'}, reply_to: {$ref: '#/components/schemas/ID'}, mentions: {type: array, items: {$ref: '#/components/schemas/UserID'}}, media: {type: array, maxItems: 10, items: {$ref: '#/components/schemas/ID'}}, expires_in_ms: {type: integer, minimum: 1}, forwarded: {type: boolean}, follows: {type: boolean, description: 'An earlier send to this conversation has no final response yet, and this one must not overtake it.'}, extras: {$ref: '#/components/schemas/Extras'}, recipient_devices: {type: array, items: {type: string}}, sender_id: {$ref: '#/components/schemas/UserID'}}}}
    clientStatus: {name: status, summary: 'Acknowledges all messages up to message_id, or up to up_to_seq in conversation_id. The response is ok if ref is set.', payload: {type: object, required: [type, status], properties: {type: {const: status}, ref: {type: string}, status: {enum: [delivered, read]}, message_id: {$ref: '#/components/schemas/ID'}, conversation_id: {$ref: '#/components/schemas/ID'}, up_to_seq: {$ref: '#/components/schemas/Seq'}}}}
    ping: {summary: 'Keeps the connection alive. The response is pong.', payload: {type: object, required: [type], properties: {type: {const: ping}, ref: {type: string}}}}
    presenceSubscribe: {name: presence_subscribe, summary: 'Requests one presence frame per user now, and one at each change.', payload: {type: object, required: [type, user_ids], properties: {type: {const: presence_subscribe}, ref: {type: string}, user_ids: {type: array, maxItems: 200, items: {$ref: '#/components/schemas/UserID'}}}}}
    presenceUnsubscribe: {name: presence_unsubscribe, summary: 'Ends presence subscriptions.', payload: {type: object, required: [type, user_ids], properties: {type: {const: presence_unsubscribe}, user_ids: {type: array, items: {$ref: '#/components/schemas/UserID'}}}}}
    clientTyping: {name: typing, summary: 'Reports that the user is typing or has stopped.', payload: {type: object, required: [type, conversation_id, state], properties: {type: {const: typing}, conversation_id: {$ref: '#/components/schemas/ID'}, state: {enum: [started, stopped]}}}}
    history: {summary: 'Requests a page of history. The fields are those of the REST route.', payload: {type: object, required: [type, conversation_id], properties: {type: {const: history}, ref: {type: string}, conversation_id: {$ref: '#/components/schemas/ID'}, before: {$ref: '#/components/schemas/Seq'}, limit: {type: integer, minimum: 1, maximum: 100}, cursor: {type: string}, order: {enum: [asc, desc]}, around: {type: [integer, string]}, stale_ok: {type: boolean}, min_seq: {$ref: '#/components/schemas/Seq'}, proof: {type: boolean}}}}
    confirm: {summary: 'Reports that the device has stored everything before a cursor of this connection. Those receipts and changes are not repeated in conversations whose messages it has acknowledged. It acknowledges no messages. The response is ok if ref is set.', payload: {type: object, required: [type, cursor], properties: {type: {const: confirm}, ref: {type: string}, cursor: {type: string}}}}
    away: {summary: 'Stops counting this device as online.', payload: {type: object, required: [type], properties: {type: {const: away}}}}
    active: {summary: 'Counts this device as online again.', payload: {type: object, required: [type], properties: {type: {const: active}}}}
    callJoin: {name: call_join, summary: 'Starts or joins a call. The response is call with ice_servers.', payload: {type: object, required: [type, call_id, session_id], properties: {type: {const: call_join}, ref: {type: string}, conversation_id: {$ref: '#/components/schemas/ID'}, call_id: {$ref: '#/components/schemas/CallID'}, session_id: {$ref: '#/components/schemas/CallID'}, recipient_id: {$ref: '#/components/schemas/UserID'}, video: {type: boolean}, hello: {type: string, maxLength: 2048}, move: {type: boolean}}}}
    callLeave: {name: call_leave, summary: 'Gives up a seat. The IDs default to those of the last call_join.', payload: {type: object, required: [type], properties: {type: {const: call_leave}, ref: {type: string}, conversation_id: {$ref: '#/components/schemas/ID'}, call_id: {$ref: '#/components/schemas/CallID'}, session_id: {$ref: '#/components/schemas/CallID'}}}}
    callAlive: {name: call_alive, summary: 'Keeps a seat for another 45 seconds. The IDs default to those of the last call_join.', payload: {type: object, required: [type], properties: {type: {const: call_alive}, ref: {type: string}, conversation_id: {$ref: '#/components/schemas/ID'}, call_id: {$ref: '#/components/schemas/CallID'}, session_id: {$ref: '#/components/schemas/CallID'}}}}
    callDecline: {name: call_decline, summary: 'Stops the ring on all devices of the user.', payload: {type: object, required: [type, conversation_id, call_id], properties: {type: {const: call_decline}, ref: {type: string}, conversation_id: {$ref: '#/components/schemas/ID'}, call_id: {$ref: '#/components/schemas/CallID'}}}}
    clientCallSignal: {name: call_signal, summary: 'Sends an opaque signal to another seat. The IDs default to those of the last call_join.', payload: {type: object, required: [type, to_session], properties: {type: {const: call_signal}, ref: {type: string}, conversation_id: {$ref: '#/components/schemas/ID'}, call_id: {$ref: '#/components/schemas/CallID'}, session_id: {$ref: '#/components/schemas/CallID'}, to_session: {$ref: '#/components/schemas/CallID'}, n: {type: integer, minimum: 0}, ack: {type: integer, minimum: 0}, box: {type: string, maxLength: 65536}}}}
    callGet: {name: call_get, summary: 'Requests the state of the current call.', payload: {type: object, required: [type, conversation_id], properties: {type: {const: call_get}, ref: {type: string}, conversation_id: {$ref: '#/components/schemas/ID'}}}}
    welcome: {summary: 'The first frame of a connection.', payload: {type: object, required: [type, user_id, device_id, node_id, session_id, heartbeat_interval_ms, server_time, nodes], properties: {type: {const: welcome}, user_id: {$ref: '#/components/schemas/UserID'}, device_id: {type: string}, node_id: {$ref: '#/components/schemas/ID'}, session_id: {type: string}, heartbeat_interval_ms: {type: integer}, server_time: {$ref: '#/components/schemas/Time'}, nodes: {type: array, description: Addresses to try if this node fails., items: {type: string}}, cluster_id: {type: string, description: Changes when the cluster is restored from a backup.}, accepts_confirm: {type: boolean, description: Whether this connection accepts confirm frames.}}}}
    sent: {summary: 'A majority of replicas has stored the message.', payload: {type: object, required: [type, client_message_id, message_id, conversation_id, seq, timestamp], properties: {type: {const: sent}, ref: {type: string}, client_message_id: {type: string}, message_id: {$ref: '#/components/schemas/ID'}, conversation_id: {$ref: '#/components/schemas/ID'}, seq: {$ref: '#/components/schemas/Seq'}, timestamp: {$ref: '#/components/schemas/Time'}, duplicate: {type: boolean}}}}
    ok: {summary: 'A request with a ref succeeded.', payload: {type: object, required: [type, ref], properties: {type: {const: ok}, ref: {type: string}}}}
    pong: {summary: 'The response to ping.', payload: {type: object, required: [type], properties: {type: {const: pong}, ref: {type: string}}}}
    message: {summary: 'A new or missed message.', payload: {allOf: [{type: object, required: [type], properties: {type: {const: message}}}, {$ref: '#/components/schemas/Message'}]}}
    status: {summary: 'A member has received or read all messages up to seq.', payload: {type: object, required: [type, conversation_id, message_id, seq, user_id, status, timestamp], properties: {type: {const: status}, conversation_id: {$ref: '#/components/schemas/ID'}, message_id: {$ref: '#/components/schemas/ID'}, seq: {$ref: '#/components/schemas/Seq'}, user_id: {$ref: '#/components/schemas/UserID'}, status: {enum: [delivered, read]}, timestamp: {$ref: '#/components/schemas/Time'}}}}
    receipts: {summary: 'Receipt counts for the latest message of the user in a group of more than 64 members.', payload: {type: object, required: [type, conversation_id, message_id, seq, delivered_count, read_count, member_count], properties: {type: {const: receipts}, conversation_id: {$ref: '#/components/schemas/ID'}, message_id: {$ref: '#/components/schemas/ID'}, seq: {$ref: '#/components/schemas/Seq'}, delivered_count: {type: integer}, read_count: {type: integer}, member_count: {type: integer}}}}
    presence: {summary: 'The state of a subscribed user.', payload: {type: object, required: [type, user_id, status], properties: {type: {const: presence}, user_id: {$ref: '#/components/schemas/UserID'}, status: {enum: [online, offline]}, last_seen: {$ref: '#/components/schemas/Time'}}}}
    typing: {summary: 'A member is typing or has stopped.', payload: {type: object, required: [type, conversation_id, user_id, state], properties: {type: {const: typing}, conversation_id: {$ref: '#/components/schemas/ID'}, user_id: {$ref: '#/components/schemas/UserID'}, state: {enum: [started, stopped]}}}}
    call: {name: call, summary: 'The whole state of a call.', payload: {type: object, required: [type, conversation_id, call_id, version, mode, state, started_by, video, started_at, ring, seats, timed_out], properties: {type: {const: call}, ref: {type: string}, conversation_id: {$ref: '#/components/schemas/ID'}, call_id: {$ref: '#/components/schemas/CallID'}, version: {type: integer}, mode: {type: string, examples: [mesh]}, state: {enum: [ringing, active, ended]}, started_by: {$ref: '#/components/schemas/UserID'}, video: {type: boolean}, started_at: {$ref: '#/components/schemas/Time'}, answered_at: {$ref: '#/components/schemas/Time'}, ring_until: {$ref: '#/components/schemas/Time'}, ring: {type: boolean}, seats: {type: array, items: {$ref: '#/components/schemas/CallSeat'}}, timed_out: {type: array, items: {$ref: '#/components/schemas/CallSeat'}}, reason: {enum: [ended, missed, declined]}, ice_servers: {type: array, items: {type: object, required: [urls], properties: {urls: {type: array, items: {type: string}}, username: {type: string}, credential: {type: string}}}}}}}
    callSignal: {name: call_signal, summary: 'A signal from another seat.', payload: {type: object, required: [type, conversation_id, call_id, from_session, to_session, n, ack, box], properties: {type: {const: call_signal}, conversation_id: {$ref: '#/components/schemas/ID'}, call_id: {$ref: '#/components/schemas/CallID'}, from_session: {$ref: '#/components/schemas/CallID'}, to_session: {$ref: '#/components/schemas/CallID'}, n: {type: integer, minimum: 0}, ack: {type: integer, minimum: 0}, box: {type: string, maxLength: 65536}}}}
    group: {summary: 'A group changed. Apply every field that is present.', payload: {type: object, required: [type, group_id, conversation_id, event, seq], properties: {type: {const: group}, group_id: {$ref: '#/components/schemas/ID'}, conversation_id: {$ref: '#/components/schemas/ID'}, event: {type: string, examples: [created, added, removed, joined, left, role, owner, renamed, described, settings, changed, deleted, disappearing, pinned, unpinned, picture, encrypted, call_started, call_ended]}, actor: {$ref: '#/components/schemas/UserID'}, user_ids: {type: array, description: The affected users; with event owner the new owner., items: {$ref: '#/components/schemas/UserID'}}, user_count: {type: integer, description: Replaces user_ids above 100 users.}, promoted: {type: string, description: The new owner after the owner left.}, role: {type: string}, name: {type: string}, description: {type: string}, settings: {type: object}, changed: {type: array, description: The names of the settings that changed., items: {type: string}}, avatar: {type: string, description: With event picture; absent if the picture was removed.}, disappearing_ms: {type: integer}, call_id: {$ref: '#/components/schemas/CallID'}, video: {type: boolean}, reason: {type: string, description: Why a call ended.}, duration_ms: {type: integer}, by_operator: {type: boolean, description: Present if the operator made the change.}, seq: {$ref: '#/components/schemas/Seq'}, message_id: {$ref: '#/components/schemas/ID'}, timestamp: {$ref: '#/components/schemas/Time'}}}}
    update: {summary: 'A message was edited, deleted, reacted to, pinned or unpinned.', payload: {allOf: [{type: object, required: [type], properties: {type: {const: update}}}, {$ref: '#/components/schemas/Update'}]}}
    annotation: {summary: An annotation was set or removed., payload: {allOf: [{type: object, required: [type], properties: {type: {const: annotation}}}, {$ref: '#/components/schemas/AnnotationChange'}]}}
    conversation: {summary: 'The current settings of a conversation. With deleted, drop its messages up to cleared_seq.', payload: {type: object, required: [type, conversation_id], properties: {type: {const: conversation}, conversation_id: {$ref: '#/components/schemas/ID'}, unread_count: {type: integer}, marked_unread: {type: boolean}, muted_until: {$ref: '#/components/schemas/Time'}, pinned: {type: boolean}, archived: {type: boolean}, cleared_seq: {$ref: '#/components/schemas/Seq'}, deleted: {type: boolean}}}}
    devicesChanged: {summary: 'The user has a new device, signature key, certificate or account key. Sent only with device_events=1, and not stored. Also sent after a failover, in case one was lost.', payload: {type: object, required: [type], properties: {type: {const: devices_changed}}}}
    keyNote: {summary: 'A note waits in /v1/users/me/notes. Sent only with device_events=1, and not stored. Also sent after a failover, in case one was lost.', payload: {type: object, required: [type], properties: {type: {const: key_note}}}}
    passwordChanged: {summary: Another device has changed the user's password., payload: {type: object, required: [type, timestamp], properties: {type: {const: password_changed}, timestamp: {$ref: '#/components/schemas/Time'}, device_id: {type: string}}}}
    profile: {summary: 'A profile changed; fetch it again.', payload: {type: object, required: [type, user_id, version], properties: {type: {const: profile}, user_id: {$ref: '#/components/schemas/UserID'}, version: {type: integer}}}}
    historyPage: {name: history, summary: 'The response to history.', payload: {type: object, required: [type, messages, next_cursor], properties: {type: {const: history}, ref: {type: string}, messages: {type: array, items: {$ref: '#/components/schemas/Message'}}, next_cursor: {type: [string, 'null']}, prev_cursor: {type: [string, 'null']}, gone_up_to_seq: {type: integer}}}}
    syncDone: {name: sync_done, summary: 'Catch-up is complete, and live events follow.', payload: {type: object, required: [type, cursor], properties: {type: {const: sync_done}, cursor: {type: string}}}}
    cursor: {summary: 'A newer position from which to resume.', payload: {type: object, required: [type, cursor], properties: {type: {const: cursor}, cursor: {type: string}}}}
    draining: {summary: 'This node is shutting down or has a fault; connect to another.', payload: {type: object, required: [type, deadline_ms, reconnect_to], properties: {type: {const: draining}, deadline_ms: {type: integer}, reconnect_to: {type: array, items: {type: string}}}}}
    gone: {summary: 'Retention removed this range. Acknowledge it with up_to_seq.', payload: {type: object, required: [type, conversation_id, from_seq, up_to_seq], properties: {type: {const: gone}, conversation_id: {type: string, format: uuid}, from_seq: {type: integer}, up_to_seq: {type: integer}}}}
    restored: {summary: 'The cluster was restored from a backup. Discard messages above up_to_seq.', payload: {type: object, required: [type, conversation_id, up_to_seq], properties: {type: {const: restored}, conversation_id: {type: string, format: uuid}, up_to_seq: {type: integer}}}}
    resync: {summary: 'The client fell behind. Catch-up restarts on this connection.', payload: {type: object, required: [type], properties: {type: {const: resync}}}}
    error: {summary: 'A request failed. The status and code are those of the REST API.', payload: {type: object, required: [type, status, code, message], properties: {type: {const: error}, ref: {type: string}, client_message_id: {type: string}, status: {type: integer}, code: {type: string}, message: {type: string}, retry_after_ms: {type: integer}, field: {type: string}, max: {type: integer}, missing: {type: array, description: With stale_devices., items: {type: string}}, extra: {type: array, description: With stale_devices., items: {type: string}}, call_id: {type: string, description: With the code call_active.}}}}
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
