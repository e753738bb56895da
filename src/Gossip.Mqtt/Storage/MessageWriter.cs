using Gossip.Actors;

namespace Gossip.Mqtt.Storage;

/// <summary>Stores a client's messages in order, and marks those for which there is no room.
/// </summary>
internal sealed class MessageWriter(ListenerTopic topic, RetainedQuota quota)
{
    public async Task WriteAsync(IReadOnlyList<PendingWrite> writes, CancellationToken stop)
    {
        using var reservation = await quota.AdmitAsync(writes, stop).ConfigureAwait(false);
        await WriteFittingAsync([.. writes.Where(write => write.Refusal is null)], stop)
            .ConfigureAwait(false);
        quota.ChargeDeletions(writes);
    }

    /// <summary>
    /// The node refuses a call as a whole before it stores anything, so halving the call finds the
    /// messages that do not fit.
    /// </summary>
    private async Task WriteFittingAsync(PendingWrite[] writes, CancellationToken stop)
    {
        if (writes.Length == 0 || await TryWriteAsync(writes, stop).ConfigureAwait(false)
            is not { } refusal)
        {
            return;
        }

        if (writes.Length > 1)
        {
            var half = writes.Length / 2;
            await WriteFittingAsync(writes[..half], stop).ConfigureAwait(false);
            await WriteFittingAsync(writes[half..], stop).ConfigureAwait(false);
        }
        else if (writes[0].Write.IsDeletion)
        {
            // The node refuses only the deletion of a key that has no value.
            writes[0].DropKey();
            await WriteFittingAsync(writes, stop).ConfigureAwait(false);
        }
        else
        {
            writes[0].Refusal = refusal;
        }
    }

    /// <summary>Returns null if the messages are stored, or else why they do not fit.</summary>
    private async Task<string?> TryWriteAsync(PendingWrite[] writes, CancellationToken stop)
    {
        try
        {
            var answers = writes.Count(pending => pending.Answer is not null);
            await topic.WriteAsync(writes.Select(pending => pending.Write), answers, stop)
                .ConfigureAwait(false);
            return null;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.LatestFull)
        {
            return e.Message;
        }
        catch (GossipException e) when (e.Code == GossipErrorCodes.PayloadsTooMany)
        {
            return "A message with its properties is larger than an entry of the topic can be.";
        }
    }
}
