using Gossip.Actors.Protocol;

namespace Gossip.Actors.Runtime;

/// <summary>Describes the node through which an instance reads a vacant seat.</summary>
internal static class VacantSeatSetup
{
    /// <summary>The other jobs would publish or delete, by the settings of another service.
    /// </summary>
    private static readonly string[] JobsKept = ["topic-conditions", "group-progress"];

    /// <summary>It has no limits of retention, and talks only to the reader.</summary>
    public static GossipOptions OptionsFor(GossipOptions reader, Did readerKey) => new()
    {
        Network = reader.Network,
        Listen = "127.0.0.1:0",
        Transport = reader.Transport,
        TlsVersion = reader.TlsVersion,
        Cluster = false,
        Members = [readerKey],
        MembersOnly = true,
        Region = reader.Region,
        TopicScopes = reader.TopicScopes,
        DefaultTopicScope = reader.DefaultTopicScope,
        Times = reader.Times,
        Sizes = reader.Sizes,
        Rates = reader.Rates,
        Retention = new() { MessageIdWindow = reader.Retention.MessageIdWindow },
        Discovery = new() { Exchange = false, Multicast = MulticastMode.Off },
        Compression = Compression.Off,
    };

    public static GossipDependencies PartsFor(VacantSeatParts seat, GossipDependencies reader) =>
        new()
        {
            Store = seat.Store,
            Signer = seat.Key,
            VacantSeat = seat.Seat.Claim,
            CreateTransport = reader.CreateTransport,
            DecorateJob = job => JobsKept.Contains(job.Name)
                ? job
                : new(job.Name, job.Failure, _ => Task.CompletedTask),
        };
}
