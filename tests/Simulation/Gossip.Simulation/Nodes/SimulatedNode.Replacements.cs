using System.Collections.Immutable;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Simulation;

/// <content>Another machine takes this node's address, or an earlier one returns to it.</content>
internal sealed partial class SimulatedNode
{
    private readonly Queue<Machine> _retired = [];

    /// <summary>Ends the process, and leaves the node with a new key and an empty store.</summary>
    public void Replace(ISigner key) => SwitchTo(new(key, [], []));

    /// <summary>
    /// Ends the process, and brings back the key and the store that were replaced longest ago, so
    /// that their log can grow again. Returns false if the node was never replaced.
    /// </summary>
    public bool TryBringBack()
    {
        if (!_retired.TryDequeue(out var oldest))
        {
            return false;
        }

        SwitchTo(oldest);
        return true;
    }

    /// <summary>Copies the key and the disk as a block copy does, which leaves no trace.</summary>
    internal DiskImage TakeImage() => new(_signer, [.. Topics], Disk.Backup());

    /// <summary>Ends the process, and replaces its key and its disk.</summary>
    internal void Restore(DiskImage image, bool isNoticed)
    {
        Crash();
        _signer = image.Key;
        _carried.Clear();
        Disk.Restore(image.Commits, isNoticed, image.Topics);
        _cluster.Watch.Destroy(Number);
    }

    private void SwitchTo(Machine next)
    {
        Crash();
        _retired.Enqueue(new(
            _signer,
            Disk.Backup(),
            [
                .. from topic in Topics
                   from reader in Done(Disk.Store.ReadersAsync(topic.Id, default))
                   select (topic.Id, reader),
            ]));
        _signer = next.Key;
        _carried.Clear();
        Disk.Restore(next.Commits, isNoticed: false);
        foreach (var (topic, reader) in next.Readers)
        {
            Done(Disk.Store.WriteReaderAsync(topic, reader, default));
        }

        _cluster.Watch.Destroy(Number);
    }

    private sealed record Machine(
        ISigner Key, ImmutableArray<TopicCommit> Commits, (TopicId, ConsumerOffset)[] Readers);
}
