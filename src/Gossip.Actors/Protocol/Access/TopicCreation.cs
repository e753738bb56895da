namespace Gossip.Actors.Protocol.Access;

/// <summary>Creates a topic with an owner; its first entry's id becomes the topic's id.</summary>
internal static class TopicCreation
{
    /// <summary>The topic, and the commit to store before other nodes hear of it.</summary>
    public static (TopicRef Topic, TopicCommit First) Of(
        LocalNode self,
        ISigner signer,
        ulong incarnation,
        PolicyChange.Founding founding,
        long time)
    {
        var list = EntryFormat.EncodePayloads([new Payload(PolicyFormat.Encode(founding))]);
        var header = new Header
        {
            Network = self.Network,
            Topic = default,
            Log = new(self.Did, incarnation, InvitationId.None),
            Seq = 1,
            Prev = EntryId.None,
            Clock = [],
            Time = time,
            PayloadCount = 1,
            PayloadBytes = list.Length,
            PayloadHash = Hash.OfBytes(list),
            IsPolicy = true,
        };
        var entry = Entry.Sign(header, list, signer);
        var topic = new TopicRef(new(entry.Id.Hash), TopicName.Of(founding.Label, self.Did));
        return (topic, new()
        {
            Topic = topic.Id,
            Number = 0,
            Arrived = time,
            Entries = [entry],
            Policies = [entry],
            Logs = [new() { Log = header.Log, Head = 1, HeadId = entry.Id }],
            OwnIncarnation = incarnation,
        });
    }
}
