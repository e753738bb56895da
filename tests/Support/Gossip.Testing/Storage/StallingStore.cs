using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Tests.Storage;

/// <summary>A disk that stores no entries until it is released, while its node stays connected.
/// </summary>
internal sealed class StallingStore(IEntryStore inner) : DelegatingStore(inner)
{
    private readonly TaskCompletionSource _released =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static async Task<StallingStore> OpenAsync(string directory) =>
        new(await SqliteStore.OpenAsync(Directory.CreateDirectory(directory).FullName, default));

    public void Release() => _released.TrySetResult();

    public override async Task CommitAsync(
        TopicCommit commit, long generation, CancellationToken stop)
    {
        if (!commit.Entries.IsEmpty)
        {
            await _released.Task;
        }

        await base.CommitAsync(commit, generation, stop);
    }
}
