using System.Reflection;
using Gossip.Actors.Keys;
using Gossip.Actors.Platform;
using Gossip.Actors.Storage;

namespace Gossip.Actors.Runtime;

/// <summary>Connects a starting instance to its shared database.</summary>
internal static class SeatSetup
{
    /// <exception cref="GossipException">options-invalid, directory-unusable, key-….</exception>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    public static Task<SeatLease> TakeAsync(
        GossipOptions options, GossipDependencies parts, Passphrase? passphrase, TimeProvider time,
        CancellationToken stop)
    {
        ThrowIfStoreExists(options, parts);
        var application = options.ApplicationName ?? parts.HostName
            ?? Assembly.GetEntryAssembly()?.GetName().Name
            ?? throw new GossipException(
                "options-invalid", "The application has no name. Set application-name.");
        var user = new SeatUser(options.Network, application, (long)RandomSource.NextNumber());
        var registry = parts.CreateSeatRegistry?.Invoke(user) ?? new PostgresSeatRegistry(
            new(options.SharedDatabase!, parts.SharedDatabase, user.Instance), user,
            LatestHolds.OptionsPrefix, time);
        return SeatLease.TakeAsync(
            registry, application, passphrase, time, parts.StartLogger, stop);
    }

    /// <summary>The node would silently go on without the messages of that store.</summary>
    private static void ThrowIfStoreExists(GossipOptions options, GossipDependencies parts)
    {
        if (parts is not { Store: null, Signer: null, Transport: null })
        {
            throw new GossipException(
                "options-invalid",
                "A shared database cannot be combined with your own store, signer or transport, "
                + "because the seat supplies the store and the key.");
        }

        string[] marks = [SqliteStore.FileName, PostgresStore.EpochFileName];
        if (options.DataDirectory is { } directory
            && Array.Find(marks, name => File.Exists(Path.Combine(directory, name))) is { } mark)
        {
            throw new GossipException(
                "directory-unusable",
                $"{directory} belongs to a node with a store of its own ({mark}), which is not "
                + "read when shared-database is set. Start this instance with an empty directory "
                + "or none, and keep the former node running until it has caught up.");
        }
    }
}
