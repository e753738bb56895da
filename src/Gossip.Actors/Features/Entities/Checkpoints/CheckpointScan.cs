using System.Text;

namespace Gossip.Actors.Features.Entities.Checkpoints;

/// <summary>
/// Finds the complete checkpoints in one stored log, also past the slot where it was cut. It needs
/// no entity class, and reads each entry once.
/// </summary>
internal sealed class CheckpointScan(IEntryStore store, TopicId topic, LogId log)
{
    private readonly Dictionary<(string Type, long Id), Arriving> _open = [];
    private readonly List<StoredCheckpoint> _found = [];
    private long _next = 1;

    public IReadOnlyList<StoredCheckpoint> Found => _found;

    /// <summary>Continues up to a slot.</summary>
    public async Task ReadAsync(long last, CancellationToken stop)
    {
        await foreach (var entry in
            store.ScanAsync(topic, log, _next, last, stop).ConfigureAwait(false))
        {
            foreach (var payload in CheckpointPayload.In(entry))
            {
                Add(payload, entry.Dot);
            }

            _next = entry.Header.Seq + 1;
        }
    }

    /// <summary>Forgets a checkpoint of which entries were erased or trimmed.</summary>
    public void Remove(StoredCheckpoint checkpoint) => _found.Remove(checkpoint);

    private static Hash Chain(Hash before, CheckpointPayload next) => Hash.Of(
        "gossip/checkpoint/1",
        [
            .. before.ToArray(),
            .. Encoding.UTF8.GetBytes($"{next.Entity?.Length} {next.Entity}"),
            .. next.Payload.Data.Span,
        ]);

    private void Add(CheckpointPayload payload, Dot dot)
    {
        var key = (payload.Type, payload.Id);
        if (payload.ReadManifest() is { } manifest)
        {
            _open[key] = new(
                new(payload.Type, manifest, log, dot.Seq, dot.Seq, default), manifest.Parts + 1);
        }

        if (!_open.Remove(key, out var open))
        {
            return;
        }

        var digest = Chain(open.Checkpoint.Digest, payload);
        var checkpoint = open.Checkpoint with { Last = dot.Seq, Digest = digest };
        if (open.Left == 1)
        {
            _found.Add(checkpoint);
        }
        else
        {
            _open[key] = new(checkpoint, open.Left - 1);
        }
    }

    /// <summary>A checkpoint, and the number of its payloads that are still to come.</summary>
    private sealed record Arriving(StoredCheckpoint Checkpoint, long Left);
}

/// <summary>A complete checkpoint in the store.</summary>
/// <param name="Type">Name of the class.</param>
/// <param name="Manifest">Its manifest.</param>
/// <param name="Log">The log that holds it.</param>
/// <param name="First">Slot of the manifest.</param>
/// <param name="Last">Slot of the last part.</param>
/// <param name="Digest">Equal for copies of one checkpoint.</param>
internal sealed record StoredCheckpoint(
    string Type, Checkpoint Manifest, LogId Log, long First, long Last, Hash Digest)
{
    public CheckpointSource Source => CheckpointSource.Of(new(Log, Last));
}
