using System.Collections.Immutable;

namespace Gossip.Actors.Node.Status;

/// <summary>
/// Current use of every limit, how often it was reached, and which option sets it.
/// </summary>
internal sealed class LimitReport(
    GossipOptions options,
    EventStreams events,
    NodeReadModel readModel,
    ConnectionTable connectionTable,
    PeerConnections connections,
    Publisher publisher,
    SignalRouter router,
    CarriedTopics topics,
    IListener? listener)
{
    /// <summary>Every limit once, in the order of <see cref="LimitKind"/>.</summary>
    public ImmutableArray<LimitStatus> All
    {
        get
        {
            var atDoor = (listener?.Limits ?? []).ToDictionary(l => l.Limit);
            return
            [
                .. Connections().Concat(Rates()).Concat(Queues()).Concat(Storage())
                    .Concat(Discovery())
                    .Select(here => atDoor.GetValueOrDefault(here.Limit) is not { } door
                        ? here
                        : here with
                        {
                            Use = here.Use ?? door.Use,
                            Who = here.Who ?? door.Who,
                            Rejected = here.Rejected + door.Rejected,
                        })
                    .OrderBy(l => l.Limit),
            ];
        }
    }

    /// <summary>Status counters for all limits, also for those that were never reached.</summary>
    public IEnumerable<KeyValuePair<string, long>> Counters => All.Select(l =>
        KeyValuePair.Create($"limit-rejected.{NodeReadModel.Kebab(l.Limit)}", l.Rejected));

    private GossipLimitOptions Sizes => options.Sizes;

    private IEnumerable<LimitStatus> Connections()
    {
        var counts = connections.Counts;
        var (identity, most) = counts.Busiest;
        return
        [
            Of(LimitKind.Connections, "connections-max", counts.All, Sizes.ConnectionsMax),
            Of(LimitKind.ConnectionsAccepted, "connections-max", counts.Accepted,
                Sizes.AcceptedMax),
            Of(LimitKind.ConnectionsPerAddress, "connections-per-address-max", null,
                Sizes.ConnectionsPerAddressMax),
            Of(LimitKind.ConnectionsPerIdentity, "connections-per-identity-max", most,
                Sizes.ConnectionsPerIdentityMax, identity),
            Of(LimitKind.ConnectionsPerProcess, "connections-per-process-max", null,
                Sizes.ConnectionsPerProcessMax),
            Of(LimitKind.Handshakes, "handshakes-max", null, Sizes.HandshakesMax),
        ];
    }

    private IEnumerable<LimitStatus> Rates()
    {
        var worst = connections.Counts.Worst();
        var rates = options.Rates;
        return
        [
            OfRate(LimitKind.PeerFrames, rates.PeerFrames),
            OfRate(LimitKind.PeerBytes, rates.PeerBytes),
            OfRate(LimitKind.PeerEntries, rates.PeerEntries),
            OfRate(LimitKind.PeerVerifications, rates.PeerVerifications),
            OfRate(LimitKind.PeerRows, rates.PeerRows),
            OfRate(LimitKind.PeerPulls, rates.PeerPulls),
            OfRate(LimitKind.PeerSubscriptions, rates.PeerSubscriptions),
            OfRate(LimitKind.PeerExchanges, rates.PeerExchanges),
            OfRate(LimitKind.Verifications, rates.Verifications) with
            {
                Use = connections.Counts.VerificationsAsked,
            },
        ];

        LimitStatus OfRate(LimitKind limit, int perSecond)
        {
            var (who, asked) = worst.GetValueOrDefault(limit);
            return Of(limit, NodeReadModel.Kebab(limit), asked, perSecond, who, "rates");
        }
    }

    private IEnumerable<LimitStatus> Queues()
    {
        PeerLink[] all = [.. connectionTable.All];
        var credit = all.MaxBy(l => l.ReceivedBytes);
        var queue = all.MaxBy(l => l.QueueBytes);
        var (_, actor, mailbox) = router.All.DefaultIfEmpty().MaxBy(a => a.Queue?.Count);
        var signals = mailbox?.Count ?? 0;
        return
        [
            Of(LimitKind.TopicsPerPeer, "topics-per-peer-max", null, Sizes.TopicsPerPeerMax),
            Of(LimitKind.FrameBytes, "frame-bytes-max", null, Sizes.FrameBytesMax),
            Of(LimitKind.Credit, "credit-bytes", credit?.ReceivedBytes ?? 0, Sizes.CreditBytes,
                credit?.ReceivedBytes > 0 ? credit.Peer : null),
            Of(LimitKind.Received, "received-bytes-max", connections.Received.Used,
                Sizes.ReceivedBytesMax),
            SendQueue(queue?.QueueBytes ?? 0, queue?.QueueBytes > 0 ? queue.Peer : null),
            Of(LimitKind.Mailbox, "mailbox-max", signals, Sizes.MailboxMax,
                signals > 0 ? actor?.Path.ToStringWithoutAddress() : null),
            Of(LimitKind.Publishes, "publishes-max", publisher.Waiting, Sizes.PublishesMax),
            Of(LimitKind.Events, "events-max", events.Waiting, Sizes.EventsMax),
        ];
    }

    /// <summary>During a burst, the burst's option is the one that limits the queue.</summary>
    private LimitStatus SendQueue(long bytes, Did? peer) => bytes > Sizes.SendQueueBytesMax
        ? Of(LimitKind.SendQueue, "send-burst-bytes-max", bytes,
            (long)Sizes.SendQueueBytesMax + Sizes.SendBurstBytesMax, peer)
        : Of(LimitKind.SendQueue, "send-queue-bytes-max", bytes, Sizes.SendQueueBytesMax, peer);

    private IEnumerable<LimitStatus> Storage()
    {
        var stored = readModel.Latest<StatusView.Stored>();
        var memory = readModel.Latest<StatusView.Memory>();
        return
        [
            Of(LimitKind.StoredBytes, "bytes-max", stored?.Bytes, options.Retention.BytesMax,
                null, "retention"),
            Of(LimitKind.StoredBytesPerTopic, "topic-bytes-max", stored?.MostBytes,
                options.Retention.TopicBytesMax, stored?.Most.Value, "retention"),
            Of(LimitKind.MemoryBytes, "memory-bytes-max", memory?.Bytes ?? 0,
                options.Retention.MemoryBytesMax, null, "retention"),
            LargestMemoryTopic(memory?.Most ?? default, memory?.MostBytes ?? 0),
        ];
    }

    /// <summary>A setting, a library or a policy can give the topic its own quota.</summary>
    private LimitStatus LargestMemoryTopic(TopicRef topic, long bytes)
    {
        var standard = Of(LimitKind.MemoryBytesPerTopic, "memory-topic-bytes-max", bytes,
            options.Retention.MemoryTopicBytesMax, topic.Name.Value, "retention");
        var own = LimitReasons.Describe(topic.Name, topics.LimitsOf(topic.Id));

        // The reason for a setting continues with its pattern, after a colon.
        return own.BytesMax is { } quota
            ? standard with { Max = quota, Option = own.BytesMaxReason.Split(':')[0] }
            : standard;
    }

    private IEnumerable<LimitStatus> Discovery() =>
    [
        Of(LimitKind.KnownPeers, "peers-max",
            readModel.Latest<StatusView.KnownPeers>()?.All.Length ?? 0,
            options.Discovery.PeersMax, null, "discovery"),
        Of(LimitKind.KnownPeersPerSource, "peers-per-source-max", null,
            options.Discovery.PeersPerSourceMax, null, "discovery"),
    ];

    private LimitStatus Of(
        LimitKind limit, string option, long? use, long max, object? who = null,
        string section = "sizes") =>
        new(limit, $"{section}.{option}", use, max, readModel.Exceeded(limit))
        {
            Who = who?.ToString(),
        };
}
