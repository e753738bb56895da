using Gossip.Actors;
using Gossip.Actors.Features.SharedDatabase.Postgres;
using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Storage;
using Gossip.Actors.Storage.Postgres.Connections;
using Gossip.AspNetCore.Contracts;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Host.Doctor;

/// <summary>
/// Lets the doctor greet peers as an instance of a shared database. It takes no seat, and writes
/// nothing.
/// </summary>
internal sealed class ListedSeats : ISeatAdmission
{
    /// <summary>A database in which no node has run yet will draw a secret like this one.</summary>
    public byte[] Secret { get; private set; } = RandomSource.NextBytes(32);

    public string Application => "gossip doctor";

    public SeatClaim? Claim => null;

    public SeatList List { get; private set; } = SeatList.Empty;

    /// <summary>Null unless the database could not be read.</summary>
    public Finding? Warning { get; private set; }

    public static async Task<ListedSeats> ReadAsync(
        GossipOptions options, TimeProvider time, CancellationToken stop)
    {
        var (seats, logger) = (new ListedSeats(), NullLogger.Instance);
        var instance = (long)RandomSource.NextNumber();
        var user = new SeatUser(options.Network, seats.Application, instance);
        var database = new SeatedDatabase(
            new(new PostgresConnector(options.SharedDatabase!), logger), instance);
        await using var registry = new PostgresSeatRegistry(database, user, time, logger);
        try
        {
            (var secret, seats.List) = await registry.PeekAsync(stop);
            seats.Secret = secret ?? seats.Secret;
        }
        catch (StoreException e)
        {
            seats.Warning = new("bootstrap", FindingLevel.Warning,
                $"The peers are greeted as from a new database. {e.Message}");
        }

        return seats;
    }

    public Task<bool?> ConfirmAsync(Did peer, SeatClaim claim, CancellationToken stop) =>
        Task.FromResult<bool?>(List.Find(peer)?.Claim == claim);
}
