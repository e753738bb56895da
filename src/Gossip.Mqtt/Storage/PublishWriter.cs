using Gossip.Actors;

namespace Gossip.Mqtt.Storage;

/// <summary>Stores a client's messages in order, and marks those for which there is no room.
/// </summary>
internal sealed class PublishWriter(ListenerTopic topic, RetainedQuota quota, MemoryRoute? memory)
{
    public const string TooLarge =
        "A message with its properties is larger than an entry of the topic can be.";

    /// <summary>Returns null if the messages are stored, or else why they do not fit.</summary>
    private delegate Task<string?> Attempt(PendingWrite[] writes, CancellationToken stop);

    public async Task WriteAsync(IReadOnlyList<PendingWrite> writes, CancellationToken stop)
    {
        if (memory is not null && writes.ToLookup(memory.Takes) is var routes
            && routes.Contains(true))
        {
            await WriteFittingAsync([.. routes[true]], memory.TryWriteAsync, stop)
                .ConfigureAwait(false);
            if (!routes.Contains(false))
            {
                return;
            }

            writes = [.. routes[false]];
        }

        using var reservation = await quota.AdmitAsync(writes, stop).ConfigureAwait(false);
        await WriteFittingAsync([.. writes], TryWriteAsync, stop).ConfigureAwait(false);
        quota.ChargeDeletions(writes.Where(write => write.Refusal is null));
    }

    /// <summary>
    /// Stores refused values without their key, in one call with the refused value that replaces
    /// them. If there is no room for that one, all stay refused.
    /// </summary>
    public async Task WriteReplacedAsync(
        PendingWrite[] replaced, PendingWrite successor, CancellationToken stop)
    {
        Array.ForEach(replaced, write => write.DropKey());
        (successor.Earlier, successor.Refusal) = (null, null);
        using var reservation = await quota.AdmitAsync([successor], stop).ConfigureAwait(false);
        await WriteFittingAsync([successor], TryWriteAllAsync, stop).ConfigureAwait(false);
        if (successor.Refusal is null)
        {
            Array.ForEach(replaced, write => write.Refusal = null);
            quota.ChargeDeletions([successor]);
        }

        Task<string?> TryWriteAllAsync(PendingWrite[] last, CancellationToken token) =>
            TryWriteAsync([.. replaced, .. last], token);
    }

    /// <summary>
    /// The node refuses a call as a whole before it stores anything, so halving the call finds the
    /// messages that do not fit.
    /// </summary>
    private static async Task WriteFittingAsync(
        PendingWrite[] writes, Attempt attempt, CancellationToken stop)
    {
        Array.ForEach(writes, write => write.FollowEarlierRefusal());
        writes = Array.FindAll(writes, write => write.Refusal is null);
        if (writes.Length == 0 || await attempt(writes, stop).ConfigureAwait(false)
            is not { } refusal)
        {
            return;
        }

        if (writes.Length > 1)
        {
            var half = writes.Length / 2;
            await WriteFittingAsync(writes[..half], attempt, stop).ConfigureAwait(false);
            await WriteFittingAsync(writes[half..], attempt, stop).ConfigureAwait(false);
        }
        else if (writes[0].Write.IsDeletion)
        {
            // The node refuses only the deletion of a key that has no value.
            writes[0].DropKey();
            await WriteFittingAsync(writes, attempt, stop).ConfigureAwait(false);
        }
        else
        {
            writes[0].Refusal = refusal;
        }
    }

    private async Task<string?> TryWriteAsync(PendingWrite[] writes, CancellationToken stop)
    {
        try
        {
            var answers = writes.Count(pending => pending.Answer is not null);
            await topic
                .WriteAsync(writes.Select(each => each.Write), answers, areFromClient: true, stop)
                .ConfigureAwait(false);
            return null;
        }
        catch (GossipException e)
            when (e.Code is GossipErrorCodes.LatestFull or GossipErrorCodes.TopicFull)
        {
            return e.Message;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.PayloadsTooMany)
        {
            return TooLarge;
        }
    }
}
