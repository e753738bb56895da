using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Gossip.AspNetCore.Contracts;

/// <summary>
/// What stands under a key: the value that was written last, null when there is none, and those
/// that were written at the same time by nodes that did not know of it. A request to another
/// node that names the position waits for it.
/// </summary>
internal sealed record KeyShape(
    string Topic, string Key, string? Value, string[] Concurrent, string? Position = null);

/// <summary>Keys in the order of their bytes. <c>Next</c> is null on the last page.</summary>
internal sealed record KeysShape(string Topic, string[] Keys, string? Next);

internal sealed record CounterShape(string Topic, string Key, Int128 Value, string? Position);

/// <summary>A number to add; a retry with the same command id counts once.</summary>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record CounterChangeShape(long? Add, string? CommandId);

internal sealed record SetShape(string Topic, string Key, string[] Members, string? Position);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record SetChangeShape(string[]? Add, string[]? Remove);

/// <summary>An entity on this node: its state, and the newest events that led to it.</summary>
internal sealed record EntityShape(
    string Topic, string Type, string Id, JsonNode State, long Changes, string EventsDigest,
    string StateDigest, string? Failure, bool NewerEvents, EntityChangeShape[] Newest);

/// <summary>The events of one command, as <c>[["name",{…}], …]</c>.</summary>
internal sealed record EntityChangeShape(
    string Id, string Author, long Time, JsonNode Events, bool Concurrent);
