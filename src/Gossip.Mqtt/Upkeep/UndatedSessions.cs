using Gossip.Actors.Api.Packages;
using Gossip.Mqtt.Context;
using Gossip.Mqtt.Sessions;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Upkeep;

/// <summary>
/// Looks after the records that a node has written while its clock was never set. They have no time
/// to live, so they would otherwise stay forever.
/// </summary>
internal sealed class UndatedSessions(
    ListenerContext context, SessionStore store, SessionDirectory directory,
    IrreversibleSteps steps)
{
    /// <summary>The most records in one round, which leaves the disk to the messages.</summary>
    private const int SavesMax = 1000;

    private readonly string _self = context.Node.Did.ToString();

    public async Task ReviseAsync(CancellationToken stop)
    {
        var revised = directory.Records.Where(record => record.IsUndated)
            .Select(Revise).OfType<SessionRecord>().Take(SavesMax).ToList();
        if (revised.Count > 0 && steps.AreAllowedByClock())
        {
            await store.SaveFittingAsync(revised, stop).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// A node that knows the time lets the expiry begin now. One that does not can only measure it
    /// for its own records.
    /// </summary>
    private SessionRecord? Revise(SessionRecord record)
    {
        var now = context.ExpiredBy;
        if (!UnsetClocks.Show(now))
        {
            return record.Revise() with { DisconnectedAt = context.Now };
        }

        return record.Author == _self && !record.IsOpen && !record.CanResumeAt(now)
            ? record.Revise() with { Expiry = TimeSpan.Zero }
            : null;
    }
}
