using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>
/// Keeps the <see cref="MemberHistory"/> in the store, and deletes the message ids that have
/// expired.
/// </summary>
internal sealed class MessageIdUpkeep(
    NodeContext node, IMessageIdStore store, MemberHistory members, ConnectionTable connections)
{
    /// <summary>Soon enough for a node that is restarted often, and after its start.</summary>
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMinutes(1);

    private readonly Dictionary<Did, long> _stored = [];

    /// <summary>Loads the history, and continues in the background until the node stops.</summary>
    /// <exception cref="StoreException">The store cannot be read.</exception>
    public async Task BeginAsync(CancellationToken stop)
    {
        foreach (var (peer, seen) in await store.ReadMembersAsync(stop).ConfigureAwait(false))
        {
            _stored[peer] = seen;
            members.Restore(peer, seen);
        }

        _ = RunAsync();
    }

    /// <summary>A write that fails, as on a full disk, is repeated in the next turn.</summary>
    private async Task RunAsync()
    {
        var due = Task.Delay(FirstDelay, node.Time, node.Stopping);
        while (!node.Stopping.IsCancellationRequested)
        {
            var changed = members.NextChange;
            await SaveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await Task.WhenAny(changed, due).ConfigureAwait(false);
            if (due.IsCompletedSuccessfully)
            {
                due = Task.Delay(MemberHistory.RenewalInterval, node.Time, node.Stopping);
                await SweepAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }

    private async Task SaveAsync()
    {
        var changed = Array.FindAll(members.All, m => _stored.GetValueOrDefault(m.Key) != m.Value);
        if (changed.Length > 0)
        {
            await store.WriteMembersAsync(changed, CancellationToken.None).ConfigureAwait(false);
            Array.ForEach(changed, member => _stored[member.Key] = member.Value);
        }
    }

    private async Task SweepAsync()
    {
        var now = node.Now.UnixMilliseconds;
        foreach (var link in connections.All)
        {
            members.Renew(link.Peer, now);
        }

        var window = (long)node.Options.Retention.MessageIdWindow.TotalMilliseconds;
        await store.ExpireIdsAsync(now - window, node.Stopping).ConfigureAwait(false);
    }
}
