namespace Gossip.Actors.Protocol.Sessions;

/// <summary>Counts what sessions send and receive.</summary>
internal static class MessageCounters
{
    public static void CountSent(GossipMessage message, int bytes, Outbox outbox)
    {
        switch (message)
        {
            case GossipMessage.AntiEntropy said:
                outbox.Count(Counter.RoundBytesSent, bytes, CounterLabels.Of(said));
                break;
            case GossipMessage.Announcement announced:
                outbox.Count(Counter.EntriesPushed, announced.Entries.Length);
                break;
        }
    }

    public static void CountReceived(GossipMessage message, int bytes, Outbox outbox)
    {
        if (message is GossipMessage.AntiEntropy said)
        {
            outbox.Count(Counter.RoundBytesReceived, bytes, CounterLabels.Of(said));
        }
    }
}
