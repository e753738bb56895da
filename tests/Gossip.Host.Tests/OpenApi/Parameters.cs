using Gossip.AspNetCore.Contracts;
using Microsoft.OpenApi;

namespace Gossip.Host.Tests.OpenApi;

/// <summary>
/// Describes every parameter for the OpenAPI document. A new one needs a row here. Names in the
/// path have braces. A name that follows an operation's id or tag applies only there.
/// </summary>
internal static class Parameters
{
    private static readonly Dictionary<string, string> Descriptions = new()
    {
        ["{topic}"] = "The topic: a public name, or label@owner. Encode a slash as %2F.",
        ["{subscription}"] = "The name of the subscription.",
        ["{group}"] = "The name of the consumer group.",
        ["{message}"] = "The message's id, which is in the header dead-letter-id of its letter.",
        ["{site}"] = "The name of the site.",
        ["{actor}"] = "The name of the topic actor.",
        ["{key}"] = "The key.",
        ["{type}"] = "The entity's type, such as kv.",
        ["{id}"] = "The entry's id: 64 hexadecimal digits.",
        ["inspectEntity {id}"] = "The entity's id.",
        ["{did}"] = "A node's identity: did:key:z….",
        ["{address}"] = "The peer's DID or HOST:PORT.",
        ["{application}"] = "The name of the application. Encode a slash as %2F.",
        ["acks"] = "local, or peers(k) to wait until k peers have stored the messages too.",
        ["acks-timeout"] = "How long to wait for peers, such as 500ms, 5s or 2m.",
        ["key"] = "An idempotency key. A retry at this node returns the first receipts.",
        ["partition-key"] = "The partition key of messages that have none of their own.",
        ["publish subject"] = "The subject of messages that have none of their own.",
        ["ttl"] = "The time to live, such as 30s or 2h. After it, readers pass over the message.",
        ["delay"] = "Publish the messages after this time, such as 30s or 2h.",
        ["timeout"] = "How long to wait for the reply, such as 500ms or 30s. Default: 10s.",
        ["responder-wait"] = "How long to look for a responder. Default: 2s.",
        ["sendRequest subject"] = "The subject of the request.",
        ["sendRequest header"] = "The headers of the request, each as NAME=VALUE.",
        ["cancelDelayed {id}"] = "The messageId in the receipt of the delayed message.",
        ["cancelDelayedByQuery id"] = "The messageId in the receipt of the delayed message.",
        ["author"] = "Only the messages of the node with this DID.",
        ["next"] = "Continue here. It is the field next of the previous page.",
        ["after-id"] = "Start after this message id, which is next in the previous page.",
        ["message-id"] = "Makes a retry of one message safe on any member of the cluster.",
        ["subject"] = "Only messages whose subject matches this pattern, such as orders.*.placed. "
            + "Repeat it for several patterns.",
        ["header"] = "Only messages with all of these headers, each as NAME=VALUE.",
        ["after"] = "Start after this position of this node: a number, or position.index.",
        ["streamMessages after"] = "Start after this position of this node, or now.",
        ["Entities after"] = "Wait for the position that another node has returned.",
        ["cursor"] = "Start after this cursor, which every node understands. An empty one names "
            + "no start, and only asks for cursors in the response.",
        ["since"] = $"Start at this time: {StartTime.Forms}.",
        ["last"] = "Start with this many of the newest messages.",
        ["readEntries last"] = "Return this many of the newest entries.",
        ["before"] = "With last, count back from this position of this node, without it.",
        ["pattern"] = "Only topics that match this pattern, such as site/*@OWNER.",
        ["follow"] = "If false, the stream ends after the stored messages. Default: true.",
        ["limit"] = "The most items to return.",
        ["name"] = "Read this named subscription, from its stored position.",
        ["reader"] = "Identifies the reader of a named subscription.",
        ["Last-Event-ID"] = "Resume after the event with this id.",
        ["public"] = "Join the public topic, although an owned topic has this label.",
        ["force"] = "Proceed even if no connected peer or reader has some of the messages.",
        ["enableLatest force"] = "Proceed although the topic has messages without a key.",
        ["eraseEntry {id}"] = "The id of an entry. For one message, add a colon and its index.",
        ["eraseEntry force"] =
            "Proceed although the entry has several messages, or one with the header gossip-key.",
        ["eraseKey partition-key"] = "The partition key to erase. It is required.",
        ["eraseKey force"] = "Proceed although a message has the header gossip-key.",
        ["forgetApplication force"] =
            "Proceed even if no other application has some of its topics.",
        ["all"] = "Confirms that the call is meant for all messages, and not for one.",
        ["readmit"] = "Also add nodes that were revoked. Otherwise, they are left out.",
        ["addSites force"] = "Give new nodes the name and the messages of a removed site.",
        ["accept-gap"] = "Proceed although this node lacks entries, whose values are then lost.",
        ["version"] = "The version in Unix microseconds. The highest one wins. Default: now.",
        ["wait"] = "Fail unless the node has caught up once. With false, do not wait for that.",
        ["ready"] = "Send the event ready after the current values.",
        ["delay-key"] = "Replace the delayed message that waits under this key.",
        ["prefix"] = "Only keys that begin with this text.",
        ["after-key"] = "Start after this key, which is next in the previous page.",
        ["Groups id"] = "The id of a failing message.",
        ["worker"] = "The name of one worker, or the name or DID of its node. Default: all.",
        ["q"] = "A partition key, a message id, or the id of a message or an entry.",
        ["text"] = "The text to find. Case is ignored.",
        ["searchText cursor"] = "Continue here. It is the field next of this node's last response.",
        ["Mqtt id"] = "The client id.",
        ["Mqtt user"] = "The client's authenticated name. It is empty for an anonymous client.",
        ["Mqtt topic"] = "The topic of the listener, if the node runs several.",
        ["Mqtt search"] = "Only clients whose id, user or address contains this text.",
        ["Mqtt state"] = "Only clients in this state: connected, absent or unreachable.",
        ["slot"] = "The last slot to skip: LOG#SEQ.",
        ["skip"] = "Skip the message at which the actor is parked.",
        ["entry"] = "An entry's id, the beginning of one, or a slot: LOG#SEQ.",
        ["first"] = "A message: ENTRY or ENTRY:INDEX, with at least 8 digits of the entry's id.",
        ["second"] = "The message with which to compare the first.",
        ["topic"] = "Look only in this topic.",
        ["to"] = "The DID of the node that lacks entries. Default: this node.",
        ["from"] = "The DID from whose viewpoint trust is computed. Default: this node.",
    };

    private static readonly string[] Integers = ["limit", "last"];
    private static readonly string[] Flags =
        ["public", "skip", "follow", "force", "accept-gap", "wait", "ready", "all", "readmit"];

    private static readonly string[] Lists = ["header"];
    private static readonly string[] Required =
        ["entry", "slot", "id", "first", "second", "q", "text"];

    /// <summary>Returns a parameter without a description if it has no row.</summary>
    public static OpenApiParameter Of(Operation operation, string name, ParameterLocation place)
    {
        var key = place == ParameterLocation.Path ? $"{{{name}}}" : name;
        var text = new OpenApiSchema { Type = JsonSchemaType.String };
        return new()
        {
            Name = name,
            In = place,
            Required = place == ParameterLocation.Path || Required.Contains(key),
            Description = Descriptions.GetValueOrDefault($"{operation.Id} {key}")
                ?? Descriptions.GetValueOrDefault($"{operation.Tag} {key}")
                ?? Descriptions.GetValueOrDefault(key),
            Schema = Integers.Contains(key) ? new() { Type = JsonSchemaType.Integer }
                : Flags.Contains(key) ? new() { Type = JsonSchemaType.Boolean }
                : Lists.Contains(key) ? new() { Type = JsonSchemaType.Array, Items = text }
                : text,
        };
    }
}
