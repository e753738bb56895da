using System.Runtime.CompilerServices;
using Gossip.Actors;
using Gossip.Mqtt.Messages;
using Gossip.Mqtt.Storage;

namespace Gossip.Mqtt.Delivery;

/// <summary>Reads the stored messages between two places for a pass.</summary>
internal static class PassReader
{
    /// <summary>A pass ends after about a second, so that other sessions get their turn.</summary>
    private const int MessagesMax = 100_000;

    /// <summary>Returns each place that the pass reaches, with the message before it.</summary>
    public static async IAsyncEnumerable<Step> ReadAsync(
        MessageStore messages, TopicPlace start, TopicPlace end,
        [EnumeratorCancellation] CancellationToken stop)
    {
        var reached = await messages.ForAnySessionAsync(start, stop).ConfigureAwait(false);
        var readable = await messages.ResolveAsync(StartAt.Now, stop).ConfigureAwait(false);
        var count = 0;
        await foreach (var message in
            messages.ReadAsync(reached, stopAtEnd: true, stop).ConfigureAwait(false))
        {
            var after = new TopicPlace(message);
            var placed = await messages.PlaceAsync(reached, after, stop).ConfigureAwait(false);
            yield return new(after, placed, message.MissedEntries);
            reached = after;
            if (!end.IsAfter(after) || ++count == MessagesMax)
            {
                yield break;
            }
        }

        // The remaining messages have expired or were deleted, unless the live reader got them from
        // the store just before the node reported them. In that case, the next pass reads them.
        if (!end.IsAfter(readable.Position))
        {
            yield return new(end, null, 0);
        }
    }

    /// <param name="Reached">The place up to which the pass has read.</param>
    /// <param name="Message">Null if no message with an MQTT name precedes the place.</param>
    /// <param name="Missed">The entries that retention has deleted since the last step.</param>
    internal readonly record struct Step(TopicPlace Reached, PlacedMessage? Message, long Missed);
}
