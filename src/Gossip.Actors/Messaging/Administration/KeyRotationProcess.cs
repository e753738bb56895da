using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Administration;

/// <summary>
/// Replaces the node's key: stores the new key, ends the logs of every topic in its favour, then
/// swaps the files. After a crash the next start continues; finished steps are not repeated.
/// </summary>
internal sealed class KeyRotationProcess(
    NodeContext node, PendingKeyFile? next, FileWatch watched, CarriedTopics carried,
    Publisher publisher, MachineCalls calls, NodeReports reports, NodeReadModel shown)
{
    private readonly SemaphoreSlim _one = new(1, 1);
    private KeyRotation? _done;

    /// <summary>Whether an earlier process began a rotation and did not finish it.</summary>
    public bool IsUnfinished => next?.Waits == true;

    /// <summary>Why the node is not ready because of a rotation; null without one.</summary>
    public string? NotReady { get; private set; }

    /// <exception cref="GossipException">
    /// key-given, key-…, store-…, topic-…: what is done stays done; ask again to go on.
    /// </exception>
    public async Task<KeyRotation> RunAsync(CancellationToken stop)
    {
        var files = next ?? throw new GossipException(
            "key-given",
            "This node's key cannot be rotated, because the application supplied it, it exists "
            + "only in memory, or it belongs to a seat in a shared database. Only a key that the "
            + "node keeps in its data directory can be rotated.");
        await _one.WaitAsync(stop).ConfigureAwait(false);
        try
        {
            return _done ??= await ReplaceAsync(files).ConfigureAwait(false);
        }
        finally
        {
            _one.Release();
        }
    }

    /// <summary>Rotates the key; continues even if the caller stops waiting.</summary>
    private async Task<KeyRotation> ReplaceAsync(PendingKeyFile files)
    {
        using var successor = files.LoadOrCreate();
        var (old, follows) = (node.Self.Did, successor.Self);
        NotReady = "the rotation of this node's key is unfinished; run gossip key rotate";
        publisher.Close(CallErrors.KeyRotated(follows));
        var topics = ImmutableArray.CreateBuilder<TopicRotation>();
        foreach (var (topic, name) in carried.All.ToArray())
        {
            var ends = await calls.CallAsync<ImmutableArray<Receipt>>(
                new MachineId.Topic(topic), call => new Signal.Rotate(topic, call, successor))
                .ConfigureAwait(false);
            topics.Add(new(name, [.. ends.Select(e => e.Dot)]));
        }

        watched.Remove(files.KeyPath);
        files.TakeOver();
        watched.Add(files.WatchKey(follows));
        NotReady = $"this node's key was rotated; restart the node to run as {follows}";
        reports.Raise(new NodeEvent.KeyReplaced(old, follows));
        return new(old, follows, topics.DrainToImmutable(), shown.PeersConnected);
    }
}
