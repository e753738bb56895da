using System.Text.Json.Serialization;

namespace Gossip.AspNetCore.Contracts;

internal sealed record CheckpointsShape(CheckpointShape[] Checkpoints);

/// <summary>
/// A checkpoint of entities. State is current, withdrawn or offered. Missing lists the owner and
/// the successors that have not acknowledged it.
/// </summary>
internal sealed record CheckpointShape(
    string Topic, string Type, long Id, string Author, long Entities, string State,
    string[] Missing);

[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record AcceptCheckpointsShape(string? From, string? SkipMissing);
