using Gossip.Actors.Keys;
using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Connects a starting instance to its shared database.</summary>
internal static class SeatSetup
{
    /// <summary>Takes a seat and opens its store, waiting briefly for the database.</summary>
    /// <exception cref="GossipException">options-invalid, directory-unusable, key-….</exception>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    public static Task<(SeatLease Lease, SqlStore Store)> OpenAsync(
        GossipOptions options, GossipDependencies parts, Passphrase? passphrase, TimeProvider time,
        CancellationToken stop)
    {
        ThrowIfStoreExists(options, parts);
        var user = UserOf(options, parts);
        SharedDatabase? database = null;
        return PostgresStart.RetryAsync(
            TryOpenAsync, CloseAsync, parts.DatabaseWait, parts.StartLogger, stop);

        static async ValueTask CloseAsync((SeatLease Lease, SqlStore Store) opened)
        {
            await opened.Store.DisposeAsync().ConfigureAwait(false);
            await opened.Lease.DisposeAsync().ConfigureAwait(false);
        }

        async Task<(SeatLease Lease, SqlStore Store)> TryOpenAsync()
        {
            var registry = parts.CreateSeatRegistry?.Invoke(user) ?? new PostgresSeatRegistry(
                database ??= Describe(options, parts, user), user, time, parts.StartLogger);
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

    /// <summary>Says whether the network and the application have a seat. It writes nothing.
    /// </summary>
    /// <exception cref="StoreException">The database cannot be read.</exception>
    public static async Task<(bool OfNetwork, bool OfApplication)> FindSeatsAsync(
        GossipOptions options, GossipDependencies parts, TimeProvider time, CancellationToken stop)
    {
        if (parts.CreateSeatRegistry is not null)
        {
            return (false, false);
        }

        var user = UserOf(options, parts);
        var (_, list) = await PostgresStart
            .RetryAsync(PeekAsync, _ => default, parts.DatabaseWait, parts.StartLogger, stop)
            .ConfigureAwait(false);
        return (!list.Seats.IsEmpty, list.Seats.Any(seat => seat.Application == user.Application));

        async Task<(byte[]?, SeatList)> PeekAsync()
        {
            var registry = new PostgresSeatRegistry(
                Describe(options, parts, user), user, time, parts.StartLogger);
            await using (registry.ConfigureAwait(false))
            {
                return await registry.PeekAsync(stop).ConfigureAwait(false);
            }
        }
    }

    private static SeatUser UserOf(GossipOptions options, GossipDependencies parts)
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

    private static SharedDatabase Describe(
        GossipOptions options, GossipDependencies parts, SeatUser user)
    {
        var connector = parts.SharedDatabase is { } source
            ? new DataSourceConnector(source)
            : new PostgresConnector(options.SharedDatabase!);
        return new(new(connector, parts.StartLogger), user.Instance);
    }

    /// <summary>Returns the file that shows a node's own store in a directory, if there is one.
    /// </summary>
    public static string? FindStoreIn(string directory)
    {
        string[] marks = [SqliteStore.FileName, PostgresStore.EpochFileName];
        return Array.Find(marks, name => File.Exists(Path.Combine(directory, name)));
    }

    /// <summary>The node would silently go on without the messages of that store.</summary>
    private static void ThrowIfStoreExists(GossipOptions options, GossipDependencies parts)
    {
        if (parts is not { Store: null, Signer: null, Transport: null })
        {
            throw new GossipException(
                "options-invalid",
                "A shared database cannot be combined with your own store, signer or transport, "
                + "because the database supplies the store and the key.");
        }

        if (options.DataDirectory is { } directory && FindStoreIn(directory) is { } mark)
        {
            throw new GossipException(
                "directory-unusable",
                $"{directory} belongs to a node with a store of its own ({mark}), which is not "
                + "read when shared-database is set. Start this instance with an empty directory "
                + "or none, and keep the former node running until it has caught up.");
        }
    }
}
