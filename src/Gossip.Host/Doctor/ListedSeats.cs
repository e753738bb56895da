using Gossip.Actors;
using Gossip.Actors.Platform;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;
using Gossip.Actors.Storage;
using Gossip.AspNetCore.Contracts;
using Npgsql;

namespace Gossip.Host.Doctor;

/// <summary>
/// Lets the doctor greet peers as an instance of a shared database. It takes no seat, and writes
/// nothing.
/// </summary>
internal sealed class ListedSeats : ISeatAdmission
{
    private const string Query = $"""
        SELECT n.member_secret, s.did, NOT s.is_released AND s.renewed_at > now() - interval '8 s'
        FROM {SeatSchema.Name}.networks n LEFT JOIN {SeatSchema.Name}.seats s ON s.network = n.name
        WHERE n.name = $1
        """;

    private readonly Dictionary<string, bool> _isRunning = new(StringComparer.Ordinal);

    /// <summary>A database in which no node has run yet will draw a secret like this one.</summary>
    public byte[] Secret { get; private set; } = RandomSource.NextBytes(32);

    public string Application => "gossip doctor";

    public SeatClaim? Claim => null;

    /// <summary>Null unless the database could not be read.</summary>
    public Finding? Warning { get; private set; }

    public static async Task<ListedSeats> ReadAsync(GossipOptions options, CancellationToken stop)
    {
        var seats = new ListedSeats();
        try
        {
            await seats.ReadRowsAsync(options, stop);
        }
        catch (PostgresException e) when (e.SqlState == PostgresErrorCodes.UndefinedTable)
        {
            // The first instance creates the tables.
        }
        catch (Exception e) when (e is NpgsqlException or System.Net.Sockets.SocketException)
        {
            seats.Warning = new("bootstrap", FindingLevel.Warning,
                "The shared database cannot be read, so the peers are greeted as by a new one: "
                + e.Message);
        }

        return seats;
    }

    public bool Lists(Did peer) => _isRunning.ContainsKey($"{peer}");

    public bool IsRunning(Did peer) => _isRunning.GetValueOrDefault($"{peer}");

    public Task<bool> ConfirmAsync(Did peer, SeatClaim claim, CancellationToken stop) =>
        Task.FromResult(false);

    private async Task ReadRowsAsync(GossipOptions options, CancellationToken stop)
    {
        await using var source = NpgsqlDataSource.Create(options.SharedDatabase!);
        await using var command = source.CreateCommand(Query);
        command.Parameters.AddWithValue(options.Network);
        await using var rows = await command.ExecuteReaderAsync(stop);
        while (await rows.ReadAsync(stop))
        {
            Secret = Convert.FromBase64String(rows.GetString(0));
            if (rows.GetValue(1) is string did)
            {
                _isRunning[did] = rows.GetBoolean(2);
            }
        }
    }
}
