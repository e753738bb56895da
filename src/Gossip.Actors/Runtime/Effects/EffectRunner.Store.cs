using Gossip.Actors.Diagnostics;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Effects on the store beside commits, and which failures end no actor.</summary>
internal sealed partial class EffectRunner
{
    /// <summary>Wait before a damaged header is read again: as long as a repair takes.</summary>
    private static readonly TimeSpan RepairWait = TimeSpan.FromSeconds(1);

    private async Task AskStoreAsync(MachineActor actor, Effect effect)
    {
        try
        {
            if (await AskPastDamageAsync(actor, effect).ConfigureAwait(false) is { } answer)
            {
                actor.Answer(answer is Signal.StorageMeasured measured
                    ? await _outputs.Holds.ApplyAsync(measured, _store, Stopping)
                        .ConfigureAwait(false)
                    : answer);
            }
        }
        catch (StoreException)
            when (effect is Effect.FollowClock or Effect.RestoreEntry or Effect.ExpirePublishKeys)
        {
            // All are tried again; retention and reading must continue on a full disk.
        }
        catch (StoreException e)
            when (effect is Effect.SaveDenylistEntry or Effect.DeleteDenylistEntry)
        {
            // The decision holds until the process ends.
            _logger.ExclusionNotKept(e.Message);
        }
    }

    /// <summary>Waits for a repair, which only a topic that runs can fetch.</summary>
    private async Task<Signal?> AskPastDamageAsync(MachineActor actor, Effect effect)
    {
        while (!actor.IsStopped)
        {
            try
            {
                return await StoreEffects.PerformAsync(_store, effect, Stopping)
                    .ConfigureAwait(false);
            }
            catch (StoreException e) when (e.Entry is not null)
            {
                await Task.Delay(RepairWait, Clock.Time, Stopping).ConfigureAwait(false);
            }
        }

        return null;
    }
}
