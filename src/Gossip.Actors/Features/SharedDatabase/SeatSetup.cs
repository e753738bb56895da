using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Features.SharedDatabase.Tunnels;

namespace Gossip.Actors.Features.SharedDatabase;

/// <summary>Connects a starting instance to its shared database, and owns its lease.</summary>
internal sealed class SeatSetup(GossipOptions options, GossipDependencies parts, TimeProvider time)
    : IStoreProvider
{
    /// <summary>Null until the store is open.</summary>
    public SeatLease? Lease { get; private set; }

    /// <summary>Null unless the instance may connect through its database.</summary>
    public SeatTransport? Transport { get; private set; }

    /// <summary>Returns null unless the options name a shared database.</summary>
    public static SeatSetup? For(
        GossipOptions options, GossipDependencies parts, TimeProvider time) =>
        options.HasSeat ? new(options, parts, time) : null;

    /// <summary>Takes a seat and opens its store, waiting briefly for the database.</summary>
    public async Task<(P256Signer Key, bool IsNewKey, IEntryStore Store)> OpenAsync(
        Passphrase? passphrase, CancellationToken stop)
    {
        ThrowIfStoreExists();
        var user = DescribeUser();
        SeatedDatabase? database = null;
        (Lease, var opened) = await PostgresStart
            .RetryAsync(TryOpenAsync, CloseAsync, parts.DatabaseWait, parts.StartLogger, stop)
            .ConfigureAwait(false);
        return (Lease.Signer, Lease.IsNew, opened);

        static async ValueTask CloseAsync((SeatLease Lease, SqlStore Store) late)
        {
            await late.Store.DisposeAsync().ConfigureAwait(false);
            await late.Lease.DisposeAsync().ConfigureAwait(false);
        }

        async Task<(SeatLease Lease, SqlStore Store)> TryOpenAsync()
        {
            var registry = parts.CreateSeatRegistry?.Invoke(user) ?? new PostgresSeatRegistry(
                database ??= Describe(user), user, time, parts.StartLogger);
            var lease = await SeatLease
                .TakeAsync(registry, user.Application, passphrase, time, parts.StartLogger, stop)
                .ConfigureAwait(false);
            try
            {
                var store = await registry.OpenStoreAsync(lease.Own, stop).ConfigureAwait(false);
                return (lease, store);
            }
            catch (Exception)
            {
                await lease.DisposeAsync().ConfigureAwait(false);
                throw;
            }
        }
    }

    public (ITransport All, IListener Further)? OpenRoutes(
        ITransport direct, GossipTimeoutOptions times)
    {
        if (!options.DatabaseLink)
        {
            return null;
        }

        var tunnels = new TunnelTransport(
            Lease!.Own.Occupant, Lease.Registry.OpenChannelAsync,
            parts.CreateTunnelSecurity(options, Lease.Signer, time), times, options.Sizes, time);
        return (Transport = new(direct, tunnels, time), tunnels.Listen());
    }

    public ValueTask DisposeAsync() => Lease?.DisposeAsync() ?? default;

    public async Task<(bool OfNetwork, bool OfApplication)> FindEarlierRunsAsync(
        CancellationToken stop)
    {
        if (parts.CreateSeatRegistry is not null)
        {
            return (false, false);
        }

        var user = DescribeUser();
        var (_, list) = await PostgresStart
            .RetryAsync(PeekAsync, _ => default, parts.DatabaseWait, parts.StartLogger, stop)
            .ConfigureAwait(false);
        return (!list.Seats.IsEmpty, list.Seats.Any(seat => seat.Application == user.Application));

        async Task<(byte[]?, SeatList)> PeekAsync()
        {
            var registry = new PostgresSeatRegistry(Describe(user), user, time, parts.StartLogger);
            await using (registry.ConfigureAwait(false))
            {
                return await registry.PeekAsync(stop).ConfigureAwait(false);
            }
        }
    }

    private SeatUser DescribeUser()
    {
        var application = parts.NameApplication(options)
            ?? throw new GossipException(
                "options-invalid", "The application has no name. Set application-name.");
        return new(options.Network, application, (long)RandomSource.NextNumber(), parts.Copies)
        {
            Region = options.Region ?? "",
            RegionOf = topic => options.ScopeOf(topic) == TopicScope.Region ? options.Region : "",
        };
    }

    private SeatedDatabase Describe(SeatUser user)
    {
        var connector = parts.SharedDatabase is { } source
            ? new DataSourceConnector(source)
            : new PostgresConnector(options.SharedDatabase!);
        return new(new(connector, parts.StartLogger), user.Instance);
    }

    /// <summary>The node would silently go on without the messages of that store.</summary>
    private void ThrowIfStoreExists()
    {
        if (parts is not { Store: null, Signer: null, Transport: null })
        {
            throw new GossipException(
                "options-invalid",
                "A shared database cannot be combined with your own store, signer or transport, "
                + "because the database supplies the store and the key.");
        }

        if (options.DataDirectory is { } directory
            && DataDirectory.FindStoreIn(directory) is { } mark)
        {
            throw new GossipException(
                "directory-unusable",
                $"{directory} belongs to a node with a store of its own ({mark}), which is not "
                + "read when shared-database is set. Start this instance with an empty directory "
                + "or none, and keep the former node running until it has caught up.");
        }
    }
}
