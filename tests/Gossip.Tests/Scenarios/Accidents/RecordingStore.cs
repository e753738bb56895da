using System.Collections.Concurrent;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Accidents;

/// <summary>A store of which a test can take snapshots that no node recognizes as copies.</summary>
internal sealed class RecordingStore() : DelegatingStore(new MemoryStore())
{
    private readonly ConcurrentQueue<TopicCommit> _commits = new();

    public override Task CommitAsync(TopicCommit commit, long generation, CancellationToken stop)
    {
        _commits.Enqueue(commit);
        return base.CommitAsync(commit, generation, stop);
    }

    public async Task<MemoryStore> CopyAsync()
    {
        var copy = new MemoryStore();
        foreach (var topic in await TopicsAsync(default))
        {
            await copy.JoinAsync(topic, null, default);
        }

        foreach (var commit in _commits)
        {
            await copy.CommitAsync(commit, 0, default);
        }

        return copy;
    }
}
