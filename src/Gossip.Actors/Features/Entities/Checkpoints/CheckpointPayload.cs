using System.Globalization;
using Gossip.Actors.Features.Entities.Running;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>A payload that is the manifest or a part of a checkpoint.</summary>
/// <param name="Type">Name of the class.</param>
/// <param name="Id">Id of the checkpoint.</param>
/// <param name="Entity">The entity of a part; null for the manifest.</param>
/// <param name="Payload">The payload as it was published.</param>
internal sealed record CheckpointPayload(string Type, long Id, string? Entity, Payload Payload)
{
    /// <summary>Returns null for any other payload.</summary>
    public static CheckpointPayload? Of(Payload payload) =>
        EntityPayload.HeaderOf(payload, Checkpoint.Header)?.Split('/') is [var type, var number]
        && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
        && id > 0
            ? new(type, id, EntityPayload.HeaderOf(payload, Checkpoint.PartHeader), payload)
            : null;

    public static Payload Write(string type, Checkpoint manifest) =>
        new(EntityJson.Write(manifest), [HeaderOf(type, manifest)]);

    public static Payload WritePart(
        string type, Checkpoint manifest, string entity, ReadOnlyMemory<byte> part) =>
        new(part, [HeaderOf(type, manifest), new(Checkpoint.PartHeader, entity)]);

    /// <summary>Searches the bytes first, so that most entries are not decoded.</summary>
    public static IEnumerable<CheckpointPayload> In(Entry entry) =>
        entry.PayloadList.Span.IndexOf("checkpoint"u8) < 0
            ? []
            : entry.Payloads.Select(Of).OfType<CheckpointPayload>();

    /// <summary>Returns null for a part, and for a manifest that is malformed.</summary>
    public Checkpoint? ReadManifest() =>
        Entity is null && EntityJson.Read<Checkpoint>(Payload.Data.ToArray()) is { } manifest
        && manifest.Id == Id
            ? manifest
            : null;

    private static KeyValuePair<string, string> HeaderOf(string type, Checkpoint manifest) =>
        new(Checkpoint.Header, $"{type}/{manifest.Id}");
}
