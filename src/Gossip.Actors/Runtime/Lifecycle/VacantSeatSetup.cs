using Akka.Actor;
using Gossip.Actors.Protocol;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Actors.Runtime;

/// <summary>Prepares the node through which an instance reads a vacant seat.</summary>
internal static class VacantSeatSetup
{
    /// <summary>The other jobs would publish or delete, by the settings of another service.
    /// </summary>
    private static readonly string[] JobsKept = ["topic-conditions", "group-progress"];

    /// <summary>Starts the actor system in which that node can be started.</summary>
    public static async Task<ActorSystem> StartSystemAsync(
        VacantSeatParts seat, GossipSetup reader, CancellationToken stop)
    {
        var options = OptionsFor(reader.Options, reader.Self.Did);
        var parts = PartsFor(seat, reader.Parts);
        var setup = await GossipSetup
            .PrepareAsync(options, parts, isOwn: true, reader.Clock.Source, stop)
            .ConfigureAwait(false);
        return NodeSystem.Start(setup, NullLogger.Instance);
    }

    /// <summary>It has no limits of retention, and talks only to the reader.</summary>
    private static GossipOptions OptionsFor(GossipOptions reader, Did readerKey) => new()
    {
        Network = reader.Network,
        Listen = "127.0.0.1:0",
        Transport = reader.Transport,
        TlsVersion = reader.TlsVersion,
        Cluster = false,
        Members = [readerKey],
        AdmitInvited = false,
        Region = reader.Region,
        ConfirmedSettings = "network, region",
        TopicScopes = reader.TopicScopes,
        DefaultTopicScope = reader.DefaultTopicScope,
        Times = reader.Times,
        Sizes = reader.Sizes,
        Rates = reader.Rates,
        Retention = new() { MessageIdWindow = reader.Retention.MessageIdWindow },
        Discovery = new() { Exchange = false, Multicast = MulticastMode.Off },
        Compression = Compression.Off,
    };

    private static GossipDependencies PartsFor(VacantSeatParts seat, GossipDependencies reader) =>
        new()
        {
            Store = seat.Store,
            Signer = seat.Key,
            VacantSeat = seat.Seat.Claim,
            CreateTransport = reader.CreateTransport,
            Akka = reader.AkkaOfVacantSeats,
            DecorateJob = job => JobsKept.Contains(job.Name)
                ? job
                : new(job.Name, job.Failure, _ => Task.CompletedTask),
        };
}
