using Gossip.AspNetCore.Contracts;
using Gossip.Host.Tests.Compatibility;

namespace Gossip.Host.Tests.OpenApi;

/// <summary>Describes every route for the OpenAPI document. A new route needs a row here.</summary>
internal static class Operations
{
    private const string Topic = "/topics/{name}";
    private const string Group = Topic + "/groups/{group}";
    private const string NodeEvent = "node event ";

    public static IEnumerable<Operation> All =>
        from tag in new (string Name, Operation[] Operations)[]
        {
            ("Messages", Messages), ("Topics", Topics), ("Subscriptions", Subscriptions),
            ("Groups", Groups), ("Entities", Entities), ("Policies", Policies), ("Peers", Peers),
            ("Latest", Latest), ("Mqtt", Mqtt), ("Node", Node),
        }
        from operation in tag.Operations
        select operation with { Tag = tag.Name };

    private static Operation[] Messages =>
    [
        new($"POST {Topic}/entries", "publish", "Publishes one message, or a batch.")
        {
            Details = "The body is one message, byte for byte, and its Content-Type is kept as a "
                + $"header. With {ApiNames.BatchType}, each line is one message in the schema "
                + "Payload. The node must have joined the topic.",
            Accepts = ["application/octet-stream", ApiNames.BatchType],
            Answer = typeof(ReceiptsShape),
            Failure = (504, typeof(AcksMissingShape),
                "The messages are published, but too few peers stored them in time."),
        },
        new($"GET {Topic}/entries", "readEntries", "Reads a page of entries."),
        new("GET /topic-changes", "streamTopicChanges", "Streams which topics have new messages.")
        {
            Details = "The first event lists all present topics.",
            Events = [("changed", typeof(TopicChangeShape))],
        },
        new($"GET {Topic}/stream", "streamMessages", "Streams stored messages, then new ones.")
        {
            Details = "A payload event is a message, and an end event is an entry without "
                + "messages. A passed event moves past messages that a filter left out. A start "
                + "event begins a stream with cursors, and a caught-up event ends a stream that "
                + "does not follow. The id of an event is where to resume.",
            Events =
            [
                ("payload", typeof(StreamShape)), ("end", typeof(StreamShape)),
                (StreamEvents.Passed, typeof(StreamShape)), (StreamEvents.Start, null),
                (StreamEvents.CaughtUp, null),
            ],
        },
        new($"POST {Topic}/requests", "sendRequest", "Sends a request and returns its reply.")
        {
            Details = "The body is the request, byte for byte, and its Content-Type is kept as a "
                + "header. The token also needs the scope read. An error with the responder's own "
                + "code has the status 422.",
            Accepts = ["application/octet-stream"],
        },
        new($"GET {Topic}/delayed", "listDelayed", "Lists a page of the delayed messages."),
        new($"DELETE {Topic}/delayed/{{id}}", "cancelDelayed", "Cancels a delayed message."),
        new(
            $"POST {Topic}/cancel-delayed", "cancelDelayedByQuery",
            "Cancels a delayed message, even if its key cannot be used in a path."),
        new("GET /withdrawn", "listWithdrawn", "Counts the withdrawn messages of all topics."),
        new($"GET {Topic}/withdrawn", "readWithdrawn", "Reads a page of withdrawn messages."),
        new(
            $"POST {Topic}/withdrawn/republish", "republishWithdrawn",
            "Publishes withdrawn messages again."),
        new($"POST {Topic}/withdrawn/discard", "discardWithdrawn", "Discards withdrawn messages."),
        new("GET /entries/{id}", "getEntry", "Reads one entry."),
        new("POST /entries/{id}/erase", "eraseEntry", "Erases a message or an entry on all nodes."),
        new($"POST {Topic}/erase", "eraseKey", "Erases the messages with a key on all nodes."),
    ];

    private static Operation[] Topics =>
    [
        new("GET /topics", "listTopics", "Lists the topics that this node replicates."),
        new($"GET {Topic}", "getTopic", "Shows a topic's counts, logs and lag."),
        new($"GET {Topic}/lanes", "getLanes", "Shows which peers push a topic's entries."),
        new($"POST {Topic}/join", "joinTopic", "Starts to replicate a topic."),
        new($"DELETE {Topic}", "leaveTopic", "Stops replicating a topic, and deletes it here."),
        new($"POST {Topic}/purge", "purgeTopic", "Deletes a topic's messages on this node."),
        new("GET /retention", "getRetention", "Lists warnings about quotas and growing topics."),
        new($"POST {Topic}/end", "endLog", "Ends this node's log in a topic permanently."),
        new($"POST {Topic}/skip", "skipEntries", "Skips missing entries up to a slot."),
        new("GET /closures", "listClosures", "Lists logs that forked, ended or were revoked."),
        new("GET /actors", "listActors", "Lists the topic actors of this node."),
        new($"POST {Topic}/actors/{{actor}}/resume", "resumeActor", "Resumes a parked actor."),
    ];

    private static Operation[] Subscriptions =>
    [
        new("GET /subscriptions", "listSubscriptions", "Lists all named subscriptions."),
        new($"GET {Topic}/subscriptions", "listTopicSubscriptions",
            "Lists the named subscriptions of a topic."),
        new($"PUT {Topic}/subscriptions/{{subscription}}", "putSubscription",
            "Creates a subscription, or acknowledges everything up to a position.")
        {
            Body = typeof(SubscriptionRequestShape),
            IsBodyOptional = true,
        },
        new($"DELETE {Topic}/subscriptions/{{subscription}}", "removeSubscription",
            "Removes a named subscription."),
    ];

    private static Operation[] Groups =>
    [
        new("GET /groups", "listGroups", "Lists all consumer groups."),
        new($"GET {Topic}/groups", "listTopicGroups", "Lists the consumer groups of a topic."),
        new($"GET {Group}", "getGroup", "Shows a group's workers, lag and problems."),
        With<FetchRequestShape>($"POST {Group}/fetch", "fetchMessages",
            "Takes messages, and creates the group if it is new.", isOptional: true) with
        {
            Answer = typeof(FetchedShape),
        },
        With<SettleRequestShape>($"POST {Group}/acknowledge", "acknowledgeMessages",
            "Finishes fetched messages."),
        With<SettleRequestShape>($"POST {Group}/reject", "rejectMessages",
            "Has fetched messages retried, or makes them dead letters at once."),
        With<SettleRequestShape>($"POST {Group}/release", "releaseMessages",
            "Gives fetched messages back without counting an attempt."),
        With<SettleRequestShape>($"POST {Group}/extend", "extendMessages",
            "Restarts the timeout of fetched messages."),
        new($"POST {Group}/leave", "leaveGroup", "Hands this node's work to other workers."),
        new($"GET {Group}/failing", "listFailingMessages",
            "Lists the messages that wait for another attempt, the earliest failure first."),
        new($"POST {Group}/failing/retry-now", "retryFailingMessage",
            "Has a failing message retried now."),
        new($"POST {Group}/failing/give-up", "giveUpFailingMessage",
            "Makes a failing message a dead letter, and waits up to 20 seconds for that."),
        new($"POST {Group}/pause", "pauseGroup",
            "Pauses the group or one worker, and waits up to 20 seconds for running handlers."),
        new($"POST {Group}/resume", "resumeGroup", "Resumes the group or one worker."),
        new($"GET {Group}/dead-letters", "readDeadLetters", "Reads a page of dead letters."),
        new($"POST {Group}/retry", "retryDeadLetters", "Sends dead letters back to the group."),
        new($"POST {Group}/discard", "discardDeadLetters", "Closes all dead letters of the group."),
        new($"POST {Group}/dead-letters/{{message}}/retry", "retryDeadLetter",
            "Sends one dead letter back to the group."),
        new($"POST {Group}/dead-letters/{{message}}/discard", "discardDeadLetter",
            "Closes one dead letter without handling its message."),
        With<GroupResetShape>($"POST {Group}/reset", "resetGroup", "Moves a group's position."),
        new($"DELETE {Group}", "deleteGroup", "Deletes a group that has no workers, on all nodes."),
    ];

    private static Operation[] Latest =>
    [
        new($"GET {Topic}/latest", "getLatestStatus", "Describes a latest-value topic."),
        new($"POST {Topic}/latest/enable", "enableLatest", "Keeps only a topic's latest values.")
        {
            Details = "From then on, this node deletes superseded values and messages without a "
                + "key. The other routes of latest values fail until this has been done.",
        },
        new($"POST {Topic}/latest/snapshot", "snapshotLatest", "Writes a snapshot now."),
        new($"GET {Topic}/latest/values", "listLatest", "Lists a page of keys with their values."),
        new($"POST {Topic}/latest/values", "writeLatest", "Writes or deletes several keys.")
        {
            Details = "The body is a batch as in a publish. Each line has the header gossip-key, "
                + "and can have gossip-deleted and gossip-version.",
            Accepts = ["application/x-ndjson"],
            Answer = typeof(LatestReceiptsShape),
            Failure = (504, typeof(AcksMissingShape), "Too few peers stored the writes in time."),
        },
        new($"GET {Topic}/latest/values/{{key}}", "getLatest", "Reads the value of a key."),
        new($"PUT {Topic}/latest/values/{{key}}", "putLatest", "Writes the value of a key.")
        {
            Details = "The body is the value, and its Content-Type is kept as a header.",
            Accepts = ["application/octet-stream"],
            Answer = typeof(LatestReceiptShape),
            Failure = (504, typeof(AcksMissingShape), "Too few peers stored the write in time."),
        },
        new($"DELETE {Topic}/latest/values/{{key}}", "deleteLatest", "Deletes a key.")
        {
            Answer = typeof(LatestReceiptShape),
            Failure = (504, typeof(AcksMissingShape), "Too few peers stored the write in time."),
        },
        new($"GET {Topic}/latest/watch", "watchLatest", "Streams the values, then their changes.")
        {
            Events = [("change", typeof(LatestChangeShape)), ("ready", typeof(LatestReadyShape))],
        },
    ];

    private static Operation[] Entities =>
    [
        new($"GET {Topic}/keys", "listValues", "Lists a page of the keys of values."),
        new($"GET {Topic}/counters", "listCounters", "Lists a page of the keys of counters."),
        new($"GET {Topic}/sets", "listSets", "Lists a page of the keys of sets."),
        new($"GET {Topic}/keys/{{key}}", "getValue", "Reads the value under a key."),
        new($"PUT {Topic}/keys/{{key}}", "putValue", "Writes a UTF-8 text under a key.")
        {
            Accepts = ["text/plain"],
        },
        new($"DELETE {Topic}/keys/{{key}}", "deleteValue", "Deletes the value under a key."),
        new($"GET {Topic}/watch/{{key}}", "watchValue", "Streams a value, then each new one.")
        {
            Events = [("value", typeof(KeyShape))],
        },
        new($"GET {Topic}/counters/{{key}}", "getCounter", "Reads a counter."),
        With<CounterChangeShape>(
            $"POST {Topic}/counters/{{key}}", "addToCounter", "Adds to a counter."),
        new($"GET {Topic}/sets/{{key}}", "getSet", "Reads a set."),
        With<SetChangeShape>(
            $"POST {Topic}/sets/{{key}}", "changeSet", "Adds and removes elements of a set."),
        new($"GET {Topic}/entities/{{type}}/{{id}}", "inspectEntity",
            "Shows the state and the newest events of an entity."),
        new("GET /checkpoints", "listCheckpoints", "Lists the checkpoints of entities."),
        With<AcceptCheckpointsShape>($"POST {Topic}/accept-checkpoints", "acceptCheckpoints",
            "Accepts the checkpoints that are offered.", isOptional: true),
    ];

    private static Operation[] Policies =>
    [
        With<CreateShape>("POST /topics", "createTopic", "Creates a topic that this node owns."),
        With<CreateShape>($"PUT {Topic}/terms", "setTerms", "Changes an owned topic's terms."),
        new($"GET {Topic}/policy", "getPolicy", "Shows an owned topic's terms and members."),
        With<InviteShape>($"POST {Topic}/invite", "inviteMember", "Invites a node to a topic."),
        With<RevokeShape>($"POST {Topic}/revoke", "revokeMember", "Revokes an invitation."),
        With<RevokeShape>(
            $"POST {Topic}/confirm", "confirmMember", "Confirms an unconfirmed member."),
        With<AppointShape>(
            $"POST {Topic}/appoint", "appointMember", "Appoints a delegate or a successor."),
        new($"POST {Topic}/take-over", "takeOverTopic", "Takes a topic over as its successor."),
        new("GET /fleet/sites", "listSites", "Lists the sites of a hub."),
        With<AddSitesShape>("POST /fleet/sites", "addSites", "Adds sites, or nodes to them."),
        With<RemoveSiteShape>(
            "POST /fleet/sites/{site}/remove", "removeSite", "Revokes the nodes of a site."),
        new("POST /fleet/take-over", "takeOverFleet", "Takes over all topics of a fleet."),
        new("GET /trust", "listTrust", "Lists trusted identities, highest score first."),
        new("GET /trust/{did}", "getTrust", "Explains the trust in an identity."),
        With<AttestShape>("POST /trust", "attest", "Attests trust in an identity."),
        new("DELETE /trust/{did}", "withdrawAttestation", "Withdraws this node's attestation."),
    ];

    private static Operation[] Mqtt =>
    [
        new("GET /mqtt/clients", "listMqttClients", "Lists a page of all nodes' MQTT clients."),
        new("GET /mqtt/client", "getMqttClient", "Shows an MQTT client with its subscriptions."),
        new("POST /mqtt/client/disconnect", "disconnectMqttClient",
            "Closes the connection of an MQTT client, at any node."),
        new("POST /mqtt/client/delete-session", "deleteMqttSession",
            "Disconnects an MQTT client and deletes its session."),
    ];

    private static Operation[] Peers =>
    [
        new("GET /peers", "listPeers", "Lists peers with their state and reputation."),
        With<BlockRequestShape>("POST /peers/{did}/block", "blockPeer",
            "Disconnects a peer and refuses it.", isOptional: true),
        new("POST /peers/{did}/unblock", "unblockPeer", "Lifts a block."),
        new("POST /peers/{did}/pardon", "pardonPeer", "Clears a peer's penalties and its ban."),
        new("POST /peers/{did}/mend", "mendPeer", "Connects to a peer and synchronizes with it."),
        new("POST /peers/{address}/remove", "removePeer", "Removes a node that is gone for good."),
        new("POST /applications/{application}/forget", "forgetApplication",
            "Makes a retired application of a shared database leave its topics."),
        With<SyncRequestShape>("POST /sync", "sync",
            "Runs an anti-entropy round with one peer or with all.", isOptional: true),
    ];

    private static Operation[] Node =>
    [
        new("POST /clock/confirm", "confirmClock", "Declares that the node's clock is right."),
        new("GET /healthz", "getLiveness", "Tells whether the node is alive.")
        {
            Details = "HEAD works too.",
            Answer = typeof(HealthShape),
        },
        new("GET /readyz", "getReadiness", "Tells whether a publish would succeed.")
        {
            Details = "HEAD works too.",
            Answer = typeof(HealthShape),
            Failure = (503, typeof(HealthShape), "The node is not ready."),
        },
        new("GET /status", "getStatus", "Shows the node's status and counters."),
        new("GET /status/actors", "getActorTree", "Lists the node's own actors."),
        new("GET /names", "listNames", "Lists the display names of topics and nodes."),
        new("POST /checks", "runChecks", "Checks the settings, disk, clock and bootstrap peers."),
        new("GET /limits", "listLimits", "Lists the node's limits and their use."),
        new("GET /version", "getVersion", "Shows the versions of the node and its protocol."),
        new("GET /metrics", "getMetrics", "Returns metrics for Prometheus.")
        {
            Produces = "text/plain",
        },
        new("GET /events", "streamEvents", "Streams what happens in the node from now on.")
        {
            Events =
            [
                .. EventSurface.List()
                    .Where(name => name.StartsWith(NodeEvent, StringComparison.Ordinal))
                    .Distinct().Order(StringComparer.Ordinal)
                    .Select(name => (name[NodeEvent.Length..], (Type?)typeof(EventShape))),
            ],
        },
        With<VerifyRequestShape>("POST /verify", "verify",
            "Checks the stored entries of one topic or of all.", isOptional: true) with
        {
            Events =
                [("progress", typeof(VerificationShape)), ("topic", typeof(VerificationShape))],
        },
        new("GET /find", "findKey",
            "Shows the messages of a key or an id, their states in each group, and its timers."),
        new("GET /search", "searchText",
            "Searches a part of the messages for a text, beginning with the newest."),
        new("GET /trace", "traceEntry", "Shows how an entry has spread."),
        new("GET /topics/{name}/causality", "compareMessages",
            "Tells whether one message happened before another."),
        new("GET /diagnosis", "diagnoseEntry", "Explains why a node lacks an entry."),
        new("GET /missing", "diagnoseMissing", "Explains all entries that a node lacks."),
        new("POST /key/rotate", "rotateKey", "Replaces the node's key. Restart the node then."),
        new("GET /openapi.json", "getOpenApi", "Returns this document.")
        {
            Produces = "application/json",
        },
    ];

    private static Operation With<TBody>(
        string route, string id, string summary, bool isOptional = false) =>
        new(route, id, summary) { Body = typeof(TBody), IsBodyOptional = isOptional };
}
